// Package freeport finds addresses for servers that tests and benchmarks start later.
//
// Listening on port 0 and closing the listener does not do that. The system may give the port to
// the next listener on port 0, even to the other port of the same node.
package freeport
