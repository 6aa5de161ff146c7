// Package shared has the values that all parts of a node use, gathered in Env. They include the node's lifetime, its
// Raft role, the current state, the cluster's time and the alarms. It depends on no part.
package shared
