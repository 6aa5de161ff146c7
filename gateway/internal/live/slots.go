package live

import "context"

// slots is a semaphore.
type slots chan struct{}

// take waits for a slot, which free gives back.
func (s slots) take(ctx context.Context) (free func(), err error) {
	select {
	case s <- struct{}{}:
		return func() { <-s }, nil
	case <-ctx.Done():
		return nil, context.Cause(ctx)
	}
}
