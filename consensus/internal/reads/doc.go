// Package reads waits until a node is current enough to answer a read. For a linearizable read, the leader confirms
// with a quorum that it still leads (index.go). It trusts neither clocks nor leases.
package reads
