package server

import (
	"context"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/poison"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// Whoever takes a role away looks for the things that its holder has made.
func TestSubscriptionsAndSchedulesNameWhoGaveThemTheirSettings(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.bind("ann", access.Worker)
	g.bind("bob", access.Worker)
	ann, bob := g.as("ann"), g.as("bob")
	s := event.Subscription{Name: "made", Description: "first"}
	if made, err := ann.CreateSubscription(g.ctx, s, managers.Start{Now: true}); err != nil || made.Actor != "token/ann" {
		t.Fatalf("made by %q, %v", made.Actor, err)
	}
	if moved, err := bob.PauseSubscription(g.ctx, "made", "why"); err != nil || moved.Actor != "token/ann" {
		t.Errorf("paused by another: %q, %v", moved.Actor, err)
	}
	if _, err := bob.SeekSubscription(g.ctx, "made", managers.Start{First: true}); err != nil {
		t.Fatal(err)
	}
	if there, err := bob.Subscription(g.ctx, "made", client.Linearizable); err != nil || there.Actor != "token/ann" {
		t.Errorf("moved by another: %q, %v", there.Actor, err)
	}
	s.Description = "second"
	if changed, err := bob.UpdateSubscription(g.ctx, s, false); err != nil || changed.Actor != "token/bob" {
		t.Errorf("changed by %q, %v", changed.Actor, err)
	}
	spec := client.ScheduleSpec{Cron: "0 0 * * *", Action: client.ScheduleAction{Event: event.Event{Type: "t", Source: "/s"}}}
	if made, err := ann.CreateSchedule(g.ctx, "daily", spec); err != nil || made.Actor != "token/ann" {
		t.Errorf("the schedule was made by %q, %v", made.Actor, err)
	}
}

// The leader reads a subscription's backlog ahead, and keeps the records after their reader has moved on.
func TestDeliveriesOfABacklogNameTheirOwnActors(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	poison.Enable()
	g := newGate(t)
	names := []string{"ann", "bob"}
	const each = 10
	for _, name := range names {
		g.bind(name, access.Writer)
		c := g.as(name)
		for range each {
			if _, err := c.Append(g.ctx, name, event.ExpectAny, event.Event{Type: "paid", Source: "/desk"}); err != nil {
				t.Fatal(err)
			}
		}
	}
	s := event.Subscription{Name: "audit", Filter: event.Filter{Exact: map[string]string{"type": "paid"}}}
	if err := g.admin.Subscribe(g.ctx, s, managers.Start{First: true}); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(g.ctx)
	defer stop()
	left := each * len(names)
	err := g.admin.Consume(ctx, s.Name, managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
		if d.Actor != "token/"+d.Stream {
			t.Errorf("event %d of stream %q has the actor %q", d.Position, d.Stream, d.Actor)
		}
		if left--; left == 0 {
			stop()
		}
		return managers.Settlement{Verb: managers.Ack}
	}})
	if err != nil || left > 0 {
		t.Errorf("%d deliveries did not come: %v", left, err)
	}
}
