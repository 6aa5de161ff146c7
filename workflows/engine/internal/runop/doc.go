// Package runop decodes and checks the operations on workflows, runs and queues.
//
// It reads no state. Decoded byte slices alias the message. Packages bulk, waits and queues decode a few operations
// that only they use.
package runop
