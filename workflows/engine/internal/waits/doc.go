// Package waits keeps the waits of runs for events, and finds the events that end them.
//
// Inside the state machine, a Matcher gives each appended event to the runs that wait for it (index.go, match.go). The
// leader does the rest, and commits each result as a Finding:
//
//   - The state machine cannot read earlier events, so the leader searches the journal for them (lookback.go).
//   - The state machine compares the events of a Raft entry with only so many waits, so the leader compares them with
//     the others (late.go, sweep.go).
//
// A run's timers wait for that work, and for the code to open its next wait after an event. So no timeout overtakes an
// event that was stored in time (deadline.go).
//
// Holding the timer needs no new command, and changes no replay. The cost is that all timers of a run, and the inputs
// after them, come late while one of its waits is behind. Two waits may also end in another order than their events were
// stored in. A wait is indexed by a hash of all its equalities, because apply cannot know which field is rare. A worker
// could not search for earlier events itself, because it would miss the events between its search and its wait.
package waits
