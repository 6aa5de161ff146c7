// Package leader does the work of a node while it leads. It commits the term's first entry, runs the loops of the state
// machines, ends idle sessions, and applies retention.
package leader
