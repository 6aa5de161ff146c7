// Package snapshot defines the stream in which a node sends its state to another node, and writes a received stream to
// the disk. It keeps fetched segments between attempts (staging.go). Package files decides when to send and install
// snapshots.
package snapshot
