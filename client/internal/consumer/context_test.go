package consumer

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"testing/synctest"
	"time"
)

// A handle's context ends like a chain of contexts from package context, whenever a handler first looks at it.
func TestALazyContextEndsLikeARealOne(t *testing.T) {
	t.Parallel()
	type key struct{}
	type chain struct {
		ctx        context.Context
		stop, lose context.CancelCauseFunc
		finish     func()
	}
	errStop, errLost := errors.New("stop"), errors.New("lost")
	newChain := func(lazy bool) (c chain) {
		var base context.Context
		base, c.stop = context.WithCancelCause(context.WithValue(context.Background(), key{}, "value"))
		deadline := time.Now().Add(time.Second)
		if !lazy {
			base, c.lose = context.WithCancelCause(base)
			c.ctx, c.finish = context.WithDeadlineCause(base, deadline, errTimeout)
			return c
		}
		held := &lazyContext{parent: base}
		limited := &lazyContext{parent: held, deadline: deadline}
		c.ctx, c.lose, c.finish = limited, held.cancel, func() { limited.cancel(nil) }
		return c
	}
	ends := map[string]func(chain){
		"nothing":              func(chain) {},
		"timeout":              func(chain) { time.Sleep(time.Second) },
		"stopped":              func(c chain) { c.stop(errStop) },
		"lost":                 func(c chain) { c.lose(errLost) },
		"lost, then stopped":   func(c chain) { c.lose(errLost); c.stop(errStop) },
		"lost, then timeout":   func(c chain) { c.lose(errLost); time.Sleep(time.Second) },
		"finished":             func(c chain) { c.finish() },
		"finished, then later": func(c chain) { c.finish(); time.Sleep(time.Second) },
	}
	looks := map[string]func(context.Context) (context.Context, func()){
		"afterwards": func(ctx context.Context) (context.Context, func()) { return ctx, func() {} },
		"before":     func(ctx context.Context) (context.Context, func()) { ctx.Done(); return ctx, func() {} },
		"by a child": func(ctx context.Context) (context.Context, func()) { return context.WithTimeout(ctx, time.Hour) },
	}
	synctest.Test(t, func(t *testing.T) {
		for how, end := range ends {
			for when, look := range looks {
				outcome := func(lazy bool) string {
					began, c := time.Now(), newChain(lazy)
					defer c.stop(nil)
					ctx, release := look(c.ctx)
					defer release()
					end(c)
					synctest.Wait()
					err, done := ctx.Err(), false
					select {
					case <-ctx.Done():
						done = true
					default:
					}
					deadline, _ := ctx.Deadline()
					return fmt.Sprint(err, done, context.Cause(ctx), deadline.Sub(began), ctx.Value(key{}))
				}
				if got, want := outcome(true), outcome(false); got != want {
					t.Errorf("%s, seen %s: got %q, want %q", how, when, got, want)
				}
			}
		}
	})
}
