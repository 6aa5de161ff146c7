//go:build !linux

package main

// slackenTimers does nothing: only Linux has a timer slack.
func slackenTimers() {}
