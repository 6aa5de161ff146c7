package archiver

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// step holds the retry state of one of the leader's archive tasks, such as uploading entries. The wait before a retry
// doubles after each failure. Only one goroutine runs the task.
type step struct {
	name     string // for messages, such as "upload entries"
	maxPause time.Duration

	failure atomic.Pointer[string] // error of the last attempt; nil if it succeeded
	since   time.Time              // when the current series of failures began
	next    time.Time              // earliest time of the next attempt
}

// try runs the callback as the next attempt of the given task. It does nothing if the task must still wait after a
// failure. It reports whether the callback ran and succeeded.
func (t *Term) try(ctx context.Context, s *step, work func(context.Context) error) bool {
	if time.Now().Before(s.next) {
		return false
	}
	err := work(ctx)
	if ctx.Err() != nil {
		return false
	}
	if err == nil {
		s.failure.Store(nil)
		return true
	}
	t.archiver.failures.Add(1)
	text := fmt.Sprintf("%s: %v", s.name, err)
	if s.failure.Swap(&text) == nil {
		s.since = time.Now()
		t.Logger.Warn("work for the archive failed, and is repeated", "error", text)
	}
	s.next = time.Now().Add(min(time.Since(s.since)+pollInterval, s.maxPause))
	return false
}

// problem returns the error message of the task's last attempt, or "" if that attempt did not fail.
func (s *step) problem() string {
	if text := s.failure.Load(); text != nil {
		return *text
	}
	return ""
}
