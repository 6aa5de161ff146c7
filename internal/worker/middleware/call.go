package middleware

import (
	"cmp"
	"context"
	"errors"
	"sync/atomic"
)

var (
	errUnfinished = errors.New("a middleware returned before the function had returned: it must call next, wait for it, and pass panics on")
	errTwice      = errors.New("a middleware called next twice: use a retry policy to repeat the work")
)

// Func is a middleware for work of type W.
type Func[W any] interface {
	~func(ctx context.Context, work W, next func(context.Context) error) error
}

// Call calls f inside the chain, whose first item is the outermost. The innermost error wins.
func Call[M Func[W], W, R any](ctx context.Context, chain []M, work W, f func(context.Context) (R, error)) (R, error) {
	if len(chain) == 0 {
		return f(ctx)
	}
	type outcome struct {
		result R
		err    error
	}
	// Both are atomic, because the middleware may call next on another goroutine.
	var called atomic.Bool
	var returned atomic.Pointer[outcome]
	err := chain[0](ctx, work, func(ctx context.Context) error {
		if called.Swap(true) {
			return errTwice
		}
		result, err := Call(ctx, chain[1:], work, f)
		returned.Store(&outcome{result, err})
		return err
	})
	var none R
	switch inner := returned.Load(); {
	case inner == nil:
		return none, cmp.Or(err, errUnfinished)
	case inner.err == nil && err != nil:
		return none, err
	default:
		return inner.result, inner.err
	}
}
