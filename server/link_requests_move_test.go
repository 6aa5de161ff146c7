package server

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func TestARequestKeepsItsEffectIDIfItsHandlerMovesToALinkedCluster(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := clusters(t, 2)
	shop, bank := c[0], c[1]
	ask := func(key string, timeout time.Duration) error {
		_, err := shop.Call(shop.ctx, "orders", requestOf(reserve, ""), client.CallOptions{Timeout: timeout, Once: &client.Once{Key: key}})
		return err
	}
	begun, moved := make(chan string, 100), make(chan string, 100)
	stop := shop.handles("shop", reserve, func(_ context.Context, d managers.Delivery) error {
		begun <- d.EffectID()
		return managers.RetryAfter(context.DeadlineExceeded, time.Hour)
	})
	for len(begun) == 0 { // on a slow machine, a request can expire before its delivery
		if err := ask("order-7", 500*time.Millisecond); event.CodeOf(err) != event.CodeDeadlineExceeded {
			t.Fatalf("before the move: %v", err)
		}
	}
	stop()
	if err := shop.DeleteSubscription(shop.ctx, reserve); err != nil {
		t.Fatal(err)
	}
	bank.handles("bank", reserve, func(_ context.Context, d managers.Delivery) error {
		moved <- d.EffectID()
		return nil
	})
	shop.link("l", bank, client.LinkConfig{Ask: stock})
	shop.members("edri.ask.l", 1)
	for _, key := range []string{"order-7", "order-8"} {
		if err := ask(key, time.Minute); err != nil {
			t.Fatalf("after the move: %v", err)
		}
	}
	if first, repeat, other := <-begun, <-moved, <-moved; repeat != first || other == first {
		t.Errorf("got %s for the repeat and %s for another request, want %s only for the repeat", repeat, other, first)
	}
}
