package main

import (
	"os"
	"runtime"
	"syscall"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// usualSlack is the timer slack that Linux gives a process: how late it may end a sleep.
	usualSlack = 50 * time.Microsecond
	// nodeSlack makes the monitor thread of Go's runtime sleep 2 ms, instead of waking up
	// 14,000 times a second while the node syncs files. See ADR 44.
	nodeSlack = 2 * time.Millisecond
	// slackenedVariable stops a second attempt on a system that forgets the slack.
	slackenedVariable = "_EDRI_SERVER_SLACKENED"
)

// slackenTimers starts the program again in this process, with nodeSlack for all threads. A thread
// can only set its own slack and pass it on to new threads, and the monitor starts before main.
//
// It returns in the second life, if the operator has chosen a slack, or if a step fails. The
// node then runs as it is.
func slackenTimers() {
	if os.Getenv(slackenedVariable) != "" {
		_ = os.Unsetenv(slackenedVariable) // cannot fail on Linux
		return
	}
	runtime.LockOSThread()
	defer runtime.UnlockOSThread()
	slack, err := unix.PrctlRetInt(unix.PR_GET_TIMERSLACK, 0, 0, 0, 0)
	if err != nil || time.Duration(slack) != usualSlack {
		return
	}
	path, err := os.Executable()
	if err == nil && unix.Prctl(unix.PR_SET_TIMERSLACK, uintptr(nodeSlack), 0, 0, 0) == nil {
		_ = syscall.Exec(path, os.Args, append(os.Environ(), slackenedVariable+"=1"))
	}
}
