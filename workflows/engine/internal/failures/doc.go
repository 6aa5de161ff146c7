// Package failures keeps the rows of failing steps and unfinished work, and decides whether a run's failure is
// unresolved.
//
// A failure is unresolved until somebody deals with it. Functions that take a core.Tx run inside the replicated state
// machine. Functions that take a core.View serve lists of runs and the leader, and may read the journal.
//
// Failing steps have rows, because the leader's memory would lose them in an election, and a backoff can last hours.
// The rows also let apply tell a backoff from a sleep, so that "retry now" cannot wake a sleeping run.
package failures
