// Package nodes chooses the node for each call of the Go client, and fails over to another node.
//
// A [Server] makes single attempts at one node. [Servers] lists the nodes and remembers the leader. A [Cluster] has the
// retry policies: Ask for reads, Repeat for idempotent writes, and Once for other writes. The doc of package client
// describes the resulting behaviour.
//
// These three types are safe for concurrent use. Lock order: monitor.mu and Calls.mu come before Cluster.mu. No lock is
// taken while ownWrites.mu is held.
package nodes
