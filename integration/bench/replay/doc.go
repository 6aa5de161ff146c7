// Command replay applies the Raft log of a stopped node to an empty state, and prints the processor time as JSON.
//
// The part "apply" of make bench also runs the command of an earlier version, so its arguments and output must
// stay the same. Its test holds the commits, rows and allocations of an append, a delivery and a run.
package main
