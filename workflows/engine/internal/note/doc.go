// Package note has the messages by which apply tells its own node what has changed.
//
// Apply passes them to core.Tx.Note. The leader's loop, the counts of runs and waiting callers receive them. Notes
// are neither stored nor replicated.
package note
