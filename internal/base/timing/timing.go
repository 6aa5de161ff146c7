package timing

import (
	"context"
	"math/rand/v2"
	"time"
)

// Sleep waits for d. If ctx ends first, it returns the cause.
func Sleep(ctx context.Context, d time.Duration) error {
	if d <= 0 {
		return context.Cause(ctx)
	}
	select {
	case <-time.After(d):
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

// Backoff gives pauses that double from First up to Max.
type Backoff struct {
	First, Max time.Duration

	grown time.Duration
}

// Pause returns the current pause.
func (b *Backoff) Pause() time.Duration { return max(b.First, min(b.grown, b.Max)) }

// Next returns the current pause, and doubles the next one.
func (b *Backoff) Next() time.Duration {
	pause := b.Pause()
	b.grown = 2 * pause
	return pause
}

// Reset goes back to the first pause.
func (b *Backoff) Reset() { b.grown = 0 }

// Jitter returns a random time from d/2 to d, so that those who failed together do not try together.
func Jitter(d time.Duration) time.Duration { return d/2 + rand.N(d/2+1) }

// The bounds for the longest pause after a conflict.
const (
	firstConflictPause   = 10 * time.Millisecond
	longestConflictPause = 4 * time.Second
)

// AfterConflict returns a random pause for a handler or a step that has lost against other writers since the time
// elapsed. The pause grows with that time, so slow functions and many writers spread out further than quick or few
// ones. It returns 0 if the limit has passed. The Python and TypeScript consumers have the same rule.
func AfterConflict(elapsed, limit time.Duration) time.Duration {
	if elapsed >= limit {
		return 0
	}
	return 1 + rand.N(min(max(elapsed, firstConflictPause), longestConflictPause, limit-elapsed))
}
