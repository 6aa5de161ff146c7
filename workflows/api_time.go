package workflows

import "time"

// Sleep waits for d. The timer survives crashes and needs no worker. Sleep returns an error if ctx
// is canceled, or if d is more than 100 years (ErrorInvalid).
func Sleep(ctx Context, d time.Duration) error {
	if d <= 0 {
		return ctx.Err()
	}
	_, err := resultOf[struct{}](ctx, startTimer(ctx, d))
	return err
}

// After returns a future that is ready when d has passed. The timer survives crashes. If d is more
// than 100 years, the future is ready at once, with an error of type ErrorInvalid.
func After(ctx Context, d time.Duration) *Future[struct{}] {
	return &Future[struct{}]{startTimer(ctx, d)}
}
