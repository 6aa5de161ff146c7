package shared

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// pieceBytes is how many bytes the rate limiter lets pass between two pauses.
const pieceBytes = 64 << 10

// Pace returns a rate limiter for reading a state's files, for use by one goroutine. Before each pause, the limiter
// gets the allowed bytes per second from the rate callback.
//
// Once the state has been replaced, the limiter returns an error. This stops the reader, which would otherwise keep the
// old state from closing.
func (s Env) Pace(state *core.State, rate func() int64) store.Pace {
	due := 0 // bytes since the last pause
	return func(ctx context.Context, bytes int) error {
		due += bytes
		if due < pieceBytes {
			return nil
		}
		timer := time.NewTimer(time.Duration(float64(due) / float64(rate()) * float64(time.Second)))
		defer timer.Stop()
		due = 0
		select {
		case <-timer.C:
		case <-ctx.Done():
			return ctx.Err()
		}
		if s.Core.Load() != state {
			return store.ErrClosed
		}
		return nil
	}
}
