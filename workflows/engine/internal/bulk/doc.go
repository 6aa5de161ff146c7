// Package bulk keeps the progress of bulk repairs: their row and their three operations.
//
// A bulk repair retries or dismisses many failed runs. The leader does that work (workflows/engine/lead_bulk.go), and
// reports each batch as an Advance.
//
// A person reads a preview and then confirms. Runs that fail in between must not be repaired, because nobody has seen
// their risks. A list of runs would not fit into the operation after a large outage, so the row keeps a cut-off: a
// stamp and a position. The position orders entries with the same stamp, as a new leader writes them if its clock is
// behind. A step that is being retried counts from its first failure. A cut-off cannot describe a selection by filter,
// because a run can begin to match without a failure. For such a selection, the console keeps the runs' numbers.
package bulk
