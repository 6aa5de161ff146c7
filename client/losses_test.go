package client_test

import (
	"context"
	"slices"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

func TestLostEventsRaiseAnAlarmAndAreListed(t *testing.T) {
	withNode(t, func(t *testing.T, ctx context.Context, c nodeClient) {
		for said, want := range map[string]string{"": event.OnLossAlarm, event.OnLossAllow: event.OnLossAllow} {
			created, err := c.CreateSubscription(ctx, event.Subscription{Name: "created" + said, OnLoss: said}, managers.Start{})
			succeed(t, err)
			ensured, err := c.EnsureSubscription(ctx, event.Subscription{Name: "ensured" + said, OnLoss: said}, managers.Start{})
			succeed(t, err)
			if created.OnLoss != want || ensured.OnLoss != want {
				t.Errorf("OnLoss %q is stored as %q and %q, want %q", said, created.OnLoss, ensured.OnLoss, want)
			}
		}

		purged, err := c.Append(ctx, "orders", event.ExpectAny, placed)
		succeed(t, err)
		succeed(t, errorOf(c.PurgeStreams(ctx, "orders")))
		wantLost := func(want ...event.Position) {
			t.Helper()
			if h, err := c.WaitHandled(ctx, "created", purged.Position); err != nil || !slices.Equal(h.Lost, want) {
				t.Errorf("the wait lists %v, %v, want %v", h.Lost, err, want)
			}
		}
		wantLost(purged.Position)
		c.wantCode("no numbers", errorOf(c.DismissLosses(ctx, "subscription", "created")), event.CodeInvalid)
		c.wantCode("another kind", errorOf(c.DismissAllLosses(ctx, "queue", "created")), event.CodeInvalid)
		for l, err := range c.Losses(ctx, client.LossQuery{Name: "created", Consistency: client.Linearizable}) {
			succeed(t, err)
			succeed(t, errorOf(c.DismissLosses(ctx, l.Kind, l.Name, l.Number)))
		}
		wantLost()
	})
}
