package client_test

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestDelayedEventsAreListedOverSeveralPages(t *testing.T) {
	slow.Test(t)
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

func TestAClientWithoutALoggerWarnsOfMissingEvents(t *testing.T) { // not parallel: it takes the default log
	var logged bytes.Buffer
	slog.SetDefault(slog.New(slog.NewTextHandler(&logged, nil)))
	defer slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, nil))) // the first default would go on writing to the buffer
	ctx, c := emptyNode(t)
	_, err := c.Append(ctx, "s", 0, event.Event{Source: "/s", Type: "t"})
	if err := errors.Join(err, c.PurgeStream(ctx, "s", 2)); err != nil {
		t.Fatal(err)
	}
	for e, err := range c.Read(ctx, client.Query{Stream: "s"}) {
		t.Errorf("got %v and %v, want no event", e, err)
	}
	if !bytes.Contains(logged.Bytes(), []byte("events are missing")) {
		t.Errorf("the log is %q", &logged)
	}
}
