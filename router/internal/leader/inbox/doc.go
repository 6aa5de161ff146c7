// Package inbox queues the messages for the router's dispatcher: the state machine's notifications, and the results of
// proposed operations.
package inbox
