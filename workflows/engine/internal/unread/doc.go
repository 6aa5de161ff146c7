// Package unread counts the signals that a run's code has not read, and keeps the starts that brought them.
//
// When the run ends, package apply records these signals and executes the kept starts (../apply/unread.go).
package unread
