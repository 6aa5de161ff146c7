package server

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/config"
)

func TestANewWorkerMustSayWhereItBeginsIfStoredEventsMatch(t *testing.T) {
	t.Parallel()
	c := clientOf(t, startWith(t, single(t), Options{}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	must[client.Appended](t)(c.Append(ctx, "orders", event.ExpectAny, event.Event{Source: "/test", Type: "placed"}))
	subscribe := func(start managers.Start, eventType string) error {
		s := event.Subscription{Name: eventType, Filter: event.Filter{Exact: map[string]string{"type": eventType}}}
		return (&workerCluster{Client: c, start: start}).Subscribe(ctx, s, managers.Start{First: true})
	}
	if err := subscribe(managers.Start{}, "placed"); err == nil || !strings.Contains(err.Error(), `"from: first"`) {
		t.Errorf("got the error %v, want one that names the key from", err)
	}
	if err := subscribe(managers.Start{}, "paid"); err != nil {
		t.Errorf("without matching events: %v", err)
	}
	if err := subscribe(managers.Start{Now: true}, "placed"); err != nil {
		t.Errorf("with a start: %v", err)
	}
	if err := subscribe(managers.Start{}, "placed"); err != nil {
		t.Errorf("with an existing subscription: %v", err)
	}
}

func TestAWorkerGetsOnlyNewEventsAfterADeletion(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	cfg := single(t)
	cfg.Workers = []config.Worker{{
		Name:         "shell",
		Subscription: event.Subscription{Name: "shell", Filter: event.Filter{Exact: map[string]string{"type": "placed"}}},
		Start:        managers.Start{First: true},
		Process:      managers.Process{Command: []string{"sh", "-c", echoPID}},
	}}
	c := clientOf(t, startWith(t, cfg, Options{}))
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	placeAndWait := func() {
		placed := must[client.Appended](t)(c.Append(ctx, "orders", event.ExpectAny, event.Event{Source: "/test", Type: "placed"}))
		await(ctx, t, "the worker has handled all events", func() bool {
			s, err := c.Subscription(ctx, "shell", client.Linearizable)
			return err == nil && s.Cursor >= placed.Position && s.Pending == 0
		})
	}
	placeAndWait()
	if err := c.DeleteSubscription(ctx, "shell"); err != nil {
		t.Fatal(err)
	}
	await(ctx, t, "the subscription exists again", func() bool {
		_, err := c.Subscription(ctx, "shell", client.Linearizable)
		return err == nil
	})
	placeAndWait()
	if s := must[client.Stream](t)(c.Stream(ctx, "pids", client.ReadOptions{})); s.Revision != 2 {
		t.Errorf("the worker has handled %d events, want 2", s.Revision)
	}
}
