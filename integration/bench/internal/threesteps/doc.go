// Command threesteps is a Go worker and its client, which make runs of three steps with 64 in flight.
//
// The part "runs" of make bench also compiles main.go with the library of an earlier version. So that file must stand
// alone, and use only what both versions have.
package main
