package client_test

import (
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func TestDelayedEventsAreListedOverSeveralPages(t *testing.T) {
	t.Parallel()
	ctx, c := emptyNode(t)
	const count = 7
	for i := range count {
		e := event.Event{ID: fmt.Sprint(i), Source: "/s", Type: "t", Subject: "large", Data: make([]byte, 100<<10), DataContentType: "application/octet-stream"}
		if _, err := c.AppendLater(ctx, "", e, time.Now().Add(time.Hour)); err != nil {
			t.Fatal(err)
		}
	}
	seen := map[string]bool{}
	for d, err := range c.DelayedEvents(ctx, client.DelayedQuery{Stream: "large"}) {
		if err != nil || seen[d.Event.ID] {
			t.Fatalf("event %q after %v: %v", d.Event.ID, seen, err)
		}
		seen[d.Event.ID] = true
	}
	if len(seen) != count {
		t.Errorf("listed %v, want %d", seen, count)
	}
}
