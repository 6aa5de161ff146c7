// Package runtimers sets and cancels the workflow engine's timers, and defines the kinds of their payloads.
//
// Package apply handles a timer when it fires (../apply/timers.go).
package runtimers
