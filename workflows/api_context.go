package workflows

import "time"

// WithDeadline is like WithTimeout, with a deadline on the run's clock; see Now.
func WithDeadline(ctx Context, t time.Time) (_ Context, cancel func()) {
	return WithTimeout(ctx, t.Sub(Now(ctx)))
}
