package archiver

import (
	"context"
	"fmt"
	"sync/atomic"
	"time"
)

// step is work that a Term repeats. After each failure it waits twice as long. One goroutine tries it.
type step struct {
	name     string // a verb and a noun
	maxPause time.Duration

	failure atomic.Pointer[string] // of the last try; nil: it succeeded
	since   time.Time              // of the first failure in a row
	next    time.Time              // of the next try
}

// try does the work, unless it has failed just now. It reports whether the work was done.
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

// problem returns the error of the last try, or "".
func (s *step) problem() string {
	if text := s.failure.Load(); text != nil {
		return *text
	}
	return ""
}
