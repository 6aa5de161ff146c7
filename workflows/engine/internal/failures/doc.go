// Package failures keeps the rows of failing steps and unfinished work, and decides whether a run's failure is
// unresolved.
//
// A failure is unresolved until somebody deals with it. Functions that take a core.Tx run inside the replicated state
// machine. Functions that take a core.View serve lists of runs and the leader, and may read the journal.
package failures
