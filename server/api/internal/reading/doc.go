// Package reading reads events from the journal for reads, tails and watches, in any protocol.
//
// A [Scan] applies the query and the caller's rights, one batch at a time, and warns of missing events. It fails
// if the caller loses a permission on which the read relies, also between two calls that a cursor or a position joins.
// Only one goroutine may use a scan at a time.
package reading
