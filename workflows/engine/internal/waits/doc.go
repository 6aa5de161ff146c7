// Package waits keeps the waits of runs for events, and finds the events that end them.
//
// Inside the state machine, a Matcher gives each appended event to the runs that wait for it. The state machine cannot
// read earlier events, so the leader searches the journal for them and commits a Finding (lookback.go).
package waits
