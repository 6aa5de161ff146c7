// Package failures keeps the rows of failing steps and unfinished work, and decides whether a run's failure is
// unresolved.
//
// Functions that take a core.Tx run in apply. Functions that take a core.View serve lists and the leader, and may
// read the journal.
package failures
