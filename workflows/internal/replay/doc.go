// Package replay runs a workflow's code over a recorded history.
//
// A [Replayer] reads histories from the cluster: to continue a run, to answer a query, or to try a repair.
// [CheckFolder] and [CheckInstead] read them from files. Package machine compares the code with the history.
package replay
