package managers_test

import (
	"context"
	"testing"

	"github.com/edri-io/edri/managers"
)

func TestMiddlewareWrapsAHandler(t *testing.T) {
	t.Parallel()
	type key struct{}
	scope := func(ctx context.Context, work managers.Work, next func(context.Context) error) error {
		return next(context.WithValue(ctx, key{}, work.Name+" "+work.Event.ID))
	}
	m := newManager(t, managers.Config{Around: []managers.Middleware{scope}})
	managers.Handle(m, "order.placed", func(ctx context.Context, _ order) (effects managers.Effects, err error) {
		effects.Emit("seen", "scope.seen", ctx.Value(key{}))
		return effects, nil
	})
	var d managers.Delivery
	d.Event = placed("o-1", "{}")
	got := runOn(t, m).consumer.Handle(t.Context(), d)
	if appends := got.Effects.Appends; len(appends) != 1 || string(appends[0].Event.Data) != `"billing o-1"` {
		t.Errorf("got %+v, want an event with the middleware's value", got)
	}
}
