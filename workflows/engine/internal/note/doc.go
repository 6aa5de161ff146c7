// Package note has the messages by which apply tells its own node what has changed.
//
// The state machine (package apply) passes these messages to core.Tx.Note. The leader's loop, the counters of runs and
// waiting callers receive them. The messages are neither stored nor replicated.
package note
