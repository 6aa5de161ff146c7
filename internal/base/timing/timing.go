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
