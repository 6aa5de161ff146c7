// Package waits keeps the waits of runs for events, and finds the events that end them.
//
// In apply, a Matcher gives each appended event to the runs that wait for it. Apply cannot read earlier events, so
// the leader searches the journal for them and proposes a Finding (lookback.go).
package waits
