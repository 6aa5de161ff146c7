// Package purge removes the data that belongs to purged events: responses, reports of dead letters, and failure
// reasons. Apply cannot read the journal. So a node first searches a view, and then proposes an operation that lists
// the results.
package purge
