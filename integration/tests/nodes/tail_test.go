package nodes_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/integration/ledger"
	"github.com/edri-io/edri/internal/base/slow"
)

// A tail that follows all nodes goes on over any of them being killed: nothing is
// left out and nothing comes twice.
func TestTailFollowsOverKilledNodes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 2*time.Minute)
	w, l := harness.StartLoad(t, c, 8)

	reader, err := client.New(client.Config{Servers: c.URLs()})
	harness.Must(t, err)
	defer reader.Close()
	enough := errors.New("followed far enough")
	following, stopFollowing := context.WithCancelCause(ctx)
	followed := make(chan []event.Recorded, 1)
	go func() {
		var events []event.Recorded
		for e, err := range reader.Tail(following, client.Query{From: 1}) {
			if err != nil {
				break // at the end of the context
			}
			events = append(events, e)
			if e.Type == "test.last" {
				stopFollowing(enough)
			}
		}
		followed <- events
	}()

	for _, n := range c.Nodes() {
		harness.Must(t, w.WaitFor(ctx, 300))
		harness.Must(t, n.Kill())
		harness.Must(t, w.WaitFor(ctx, 300))
		harness.Must(t, n.Start())
		harness.Must(t, n.WaitReady(ctx))
	}
	harness.StopLoad(t, w)
	last := event.Event{ID: "last", Source: "/integration/tail", Type: "test.last"}
	l.Sent(last)
	done, err := reader.Append(ctx, "last", event.ExpectAny, last)
	harness.Must(t, err)
	l.Acknowledged(ledger.Key{Source: last.Source, ID: last.ID}, done.Position, done.Revision)

	events := <-followed
	if !errors.Is(context.Cause(following), enough) {
		t.Errorf("the tail ended early: %v", context.Cause(following))
	}
	if report := l.Check(ledger.History{Node: "the tail", Events: events}); !report.OK() {
		t.Errorf("what was followed does not hold:\n%s", report)
	}
	harness.CheckHistories(t, c, l)
}

// The node that a tail follows stands still. No connection breaks by that.
func TestTailGoesOnWhenItsNodeStandsStill(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	leading := harness.Leader(t, c)
	still := c.Followers(leading)[0]
	reader, err := client.New(client.Config{Servers: append([]string{still.URL()}, c.URLs()...)})
	harness.Must(t, err)
	defer reader.Close()
	writer, err := client.New(client.Config{Servers: []string{leading.URL()}})
	harness.Must(t, err)
	defer writer.Close()
	add := func(id string) {
		t.Helper()
		_, err := writer.Append(ctx, "s", event.ExpectAny, event.Event{ID: id, Source: "/integration/tail", Type: "test.written"})
		harness.Must(t, err)
	}
	add("before")
	tail := reader.OpenTail(ctx, client.Query{From: 1})
	defer tail.Close()
	if !tail.Next() {
		t.Fatalf("no first event: %v", tail.Err())
	}
	harness.Must(t, still.Pause())
	began := time.Now()
	add("meanwhile")
	if !tail.Next() || tail.Event().ID != "meanwhile" {
		t.Fatalf("got %q, %v", tail.Event().ID, tail.Err())
	}
	t.Logf("the tail went on after %v", time.Since(began).Round(time.Millisecond))
	harness.Must(t, still.Resume())
	add("after")
	if !tail.Next() || tail.Event().ID != "after" {
		t.Errorf("got %q, %v", tail.Event().ID, tail.Err())
	}
}
