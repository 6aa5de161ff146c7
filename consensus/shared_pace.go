package consensus

import (
	"context"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/store"
)

// pieceBytes are read between two pauses.
const pieceBytes = 64 << 10

// pace lets bytes of a core's files pass at a rate, which is asked for after each piece. It ends
// the reading when another core takes this one's place: the switch would wait for the readers.
// The result is for one goroutine.
func (s shared) pace(state *core.State, rate func() int64) store.Pace {
	due := 0 // passed since the last pause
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
		if s.core.Load() != state {
			return store.ErrClosed
		}
		return nil
	}
}
