// Package freeport waits for a port to become free, and finds addresses for servers that tests start later.
//
// Listening on port 0 and closing the listener finds no such address. The system may give the port to
// the next listener on port 0, even to the other port of the same node.
package freeport
