package middleware

import (
	"context"
	"errors"
	"testing"
)

func TestMiddlewareCannotMakeWorkSucceed(t *testing.T) {
	type next = func(context.Context) error
	type around = func(context.Context, string, next) error
	errWork, errOwn := errors.New("of the work"), errors.New("of the middleware")
	passes := func(ctx context.Context, _ string, next next) error { return next(ctx) }
	skips := func(context.Context, string, next) error { return nil }
	repeats := func(ctx context.Context, _ string, next next) error { return errors.Join(next(ctx), next(ctx)) }
	returns := func(err error) around {
		return func(ctx context.Context, _ string, next next) error {
			_ = next(ctx)
			return err
		}
	}
	panics := func(context.Context, string, next) error { panic("a bug") }
	recovers := func(ctx context.Context, _ string, next next) error {
		defer func() { _ = recover() }()
		return next(ctx)
	}
	for name, c := range map[string]struct {
		chain      []around
		work, want error
		calls      int
	}{
		"passes":                  {[]around{passes, passes}, nil, nil, 1},
		"swallows an error":       {[]around{returns(nil)}, errWork, errWork, 1},
		"replaces an error":       {[]around{returns(errOwn)}, errWork, errWork, 1},
		"swallows an inner error": {[]around{returns(nil), returns(errOwn)}, nil, errOwn, 1},
		"swallows a panic":        {[]around{recovers, panics}, nil, errUnfinished, 0},
		"skips the work":          {[]around{skips}, nil, errUnfinished, 0},
		"repeats the work":        {[]around{repeats}, nil, errTwice, 1},
	} {
		calls := 0
		result, err := Call(t.Context(), c.chain, "step", func(context.Context) (int, error) {
			calls++
			return 7, c.work
		})
		if !errors.Is(err, c.want) || calls != c.calls || err == nil && result != 7 {
			t.Errorf("%s: got %d, %v after %d calls; want %v after %d", name, result, err, calls, c.want, c.calls)
		}
	}
}
