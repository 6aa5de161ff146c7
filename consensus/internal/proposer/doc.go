// Package proposer queues commits on the leader, and joins them into Raft entries. The queue is bounded, and refuses
// commits when it is full. An entry can enter the log only in the term for which it was proposed (term.go). The
// messages in which followers forward commits are in forwarded.go.
package proposer
