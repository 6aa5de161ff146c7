// Package files stores a node's state, journal and Raft log. It opens them (open.go), applies entries (fsm.go), flushes
// (flusher.go), and sends and installs snapshots (snapshot_*.go). For Raft, it is the state machine, the log store and
// the snapshot store.
//
// The type Files gives the order of its locks.
package files
