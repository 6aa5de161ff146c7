// Package waits keeps the waits of runs for events, and finds the events that end them.
//
// Inside the state machine, a Matcher gives each appended event to the runs that wait for it (index.go, match.go). The
// leader does the rest, and commits each result as a Finding:
//
//   - The state machine cannot read earlier events, so the leader searches the journal for them (lookback.go).
//   - The state machine compares the events of a Raft entry with only so many waits, so the leader compares them with
//     the others (late.go, sweep.go).
//
// A run's timers wait for that work, so that no timeout overtakes an event that was stored in time (deadline.go).
package waits
