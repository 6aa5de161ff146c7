package workflows

import (
	"time"

	"github.com/edri-io/edri/workflows/internal/machine"
)

// Now returns the run's time, which is the cluster's time when the workflow's code was last called. It does
// not change until the code waits, never goes backward, and is the same on each replay.
func Now(ctx Context) time.Time { return machine.Now(ctx) }

// Sleep waits for d. The timer survives crashes and needs no worker. Sleep returns an error if ctx
// is canceled, or if d is more than 100 years (ErrorInvalid).
func Sleep(ctx Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	_, err := machine.Wait[struct{}](ctx, machine.StartTimer(ctx, d))
	return err
}

// After returns a future that is ready when d has passed. The timer survives crashes. If d is more
// than 100 years, the future is ready at once, with an error of type ErrorInvalid.
func After(ctx Context, d time.Duration) *Future[struct{}] {
	return &Future[struct{}]{machine.StartTimer(ctx, d)}
}
