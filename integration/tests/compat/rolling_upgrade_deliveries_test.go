package compat_test

import (
	"context"
	"crypto/rand"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/managers"
)

// Each event has one effect while a released cluster is upgraded. The first event stays pending in its old
// row until later events are in blocks.
func testDeliveriesOutliveTheUpgrade(t *testing.T) {
	ctx := harness.Within(t, 10*time.Minute)
	c := startReleased(t, ctx, "7da67d52")
	api := harness.Connect(t, c.URLs()...)
	_, err := api.CreateSubscription(ctx, event.Subscription{
		Name: "orders", Filter: event.Filter{Exact: map[string]string{"type": "order"}}, MaxDeliver: 100,
	}, managers.Start{Position: 1})
	harness.Must(t, err)
	newEvent := func(typ string) event.Event { return event.Event{ID: rand.Text(), Source: "tests", Type: typ} }
	upgraded := make(chan struct{})
	working, stopWork := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() {
		_ = api.Consume(working, "orders", managers.Consumer{ // the effects show whether it works
			Concurrency: 16, Timeout: 10 * time.Minute,
			Handle: func(ctx context.Context, d managers.Delivery) managers.Settlement {
				if d.Revision == 1 {
					select {
					case <-upgraded:
					case <-ctx.Done():
						return managers.Settlement{Verb: managers.Nak}
					}
				}
				effect := managers.Append{Stream: "effects", Expected: event.ExpectAny, Event: newEvent("effect")}
				return managers.Settlement{Effects: managers.Effects{Appends: []managers.Append{effect}}}
			},
		})
	})
	t.Cleanup(func() { stopWork(); running.Wait() })
	var last client.Appended
	order := func() {
		for range 100 {
			last, err = api.Append(ctx, "orders", event.ExpectAny, newEvent("order"))
			harness.Must(t, err)
		}
	}
	for _, n := range c.Nodes() {
		order()
		harness.RestartAs(t, ctx, n, "edri-server")
	}
	harness.WaitUntil(t, ctx, func() bool {
		s, err := c.Nodes()[0].Status(ctx)
		return err == nil && s.FeatureLevel == harness.Level
	})
	order()
	close(upgraded)
	harness.WaitUntil(t, ctx, func() bool {
		info, err := api.Subscription(ctx, "orders", client.Linearizable)
		return err == nil && info.Cursor >= last.Position && info.Pending == 0
	})
	end, err := api.Append(ctx, "effects", event.ExpectAny, newEvent("end"))
	harness.Must(t, err)
	if got, want := end.Revision-1, last.Revision; got != want {
		t.Errorf("%d effects of %d orders", got, want)
	}
}
