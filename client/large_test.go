package client_test

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

// So many large events are more than the client or a node accepts in one message.
const manyLarge = 40

func largeEvent() event.Event {
	return event.Event{Source: "/test", Type: "large", Data: make([]byte, 900<<10)}
}

// clientForLarge returns a client of a node with the subscription "large".
func clientForLarge(t *testing.T) (context.Context, *client.Client) {
	t.Helper()
	c, err := client.New(client.Config{Servers: []string{node(t)}})
	if err != nil {
		t.Fatal(err)
	}
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	t.Cleanup(func() { cancel(); _ = c.Close() })
	s := event.Subscription{Name: "large", Filter: event.Filter{Exact: map[string]string{"type": "large"}}}
	if err := c.Subscribe(ctx, s, managers.Start{}); err != nil {
		t.Fatal(err)
	}
	return ctx, c
}

func settleAllLarge(ctx context.Context, t *testing.T, c *client.Client, s managers.Settlement) {
	t.Helper()
	var running sync.WaitGroup
	t.Cleanup(running.Wait)
	running.Go(func() {
		handle := func(context.Context, managers.Delivery) managers.Settlement { return s }
		if err := c.Consume(ctx, "large", managers.Consumer{Concurrency: manyLarge, Handle: handle}); err != nil {
			t.Errorf("consume: %v", err)
		}
	})
}

func TestManyLargeDeadLettersAreListed(t *testing.T) {
	slow.Test(t)
	ctx, c := clientForLarge(t)
	for range manyLarge {
		if _, err := c.Append(ctx, "large", event.ExpectAny, largeEvent()); err != nil {
			t.Fatal(err)
		}
	}
	settleAllLarge(ctx, t, c, managers.Settlement{Verb: managers.Park})
	until(t, ctx, func() bool {
		listed := 0
		for _, err := range c.DeadLetters(ctx, "large", client.Linearizable) {
			if err != nil {
				t.Fatal(err)
			}
			listed++
		}
		return listed == manyLarge
	})
}

func TestManyLargeSchedulesAreListed(t *testing.T) {
	slow.Test(t)
	ctx, c := clientForLarge(t)
	const schedules = 300
	start := &workflows.Start{Type: "report", Input: fmt.Appendf(nil, "%q", strings.Repeat("x", 60<<10))}
	for i := range schedules {
		if _, err := c.CreateSchedule(ctx, fmt.Sprint("report", i), client.ScheduleSpec{Cron: "@yearly", Action: client.ScheduleAction{Start: start}}); err != nil {
			t.Fatal(err)
		}
	}
	listed := 0
	for _, err := range c.Schedules(ctx, "", client.Linearizable) {
		if err != nil {
			t.Fatal(err)
		}
		listed++
	}
	if listed != schedules {
		t.Errorf("listed %d of %d schedules", listed, schedules)
	}
}
