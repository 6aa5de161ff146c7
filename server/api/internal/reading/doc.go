// Package reading reads events from the journal for reads, tails and watches, in any protocol.
//
// A [Scan] applies the query and the caller's rights, one batch at a time, and warns of missing events.
// Only one goroutine may use a scan at a time.
package reading
