// Package objectstest has a store of objects that fails on demand, for tests and benchmarks.
//
// [Wrap] adds the faults to a store. [Handler] serves a store with the S3 API, so that a node in
// another process meets the same faults.
package objectstest
