// Package unread counts the signals that a run's code has not read, and keeps the starts that brought them.
//
// A start operation may signal a run that already exists. When that run ends, package apply records its unread signals
// and repeats their start operations, so that a new run gets the signals (../apply/unread.go).
package unread
