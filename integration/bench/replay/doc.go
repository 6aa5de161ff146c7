// Command replay applies the Raft log of a stopped node to an empty state, and prints the processor time as JSON.
//
// The part "apply" of make bench also compiles it in the source of an earlier version. So it uses only names that
// the last release has. Its test holds the commits, rows and allocations of an append, a delivery and a run.
package main
