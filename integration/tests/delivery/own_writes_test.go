package delivery_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
)

func TestAFollowerServesOwnWritesAndReadsWithoutAQuorum(t *testing.T) {
	slow.Test(t)
	nodes := harness.Start(t, 3)
	first := harness.Leader(t, nodes)
	followers := nodes.Followers(first)
	url := followers[0].URL()
	ctx, c := harness.Within(t, time.Minute), harness.Connect(t, url)
	for i := range 50 {
		name := fmt.Sprint("order-", i)
		done, err := c.Append(ctx, name, event.ExpectAny, event.Event{Source: "/shop", Type: "placed"})
		harness.Must(t, err)
		_, err = c.Get(ctx, done.Position, client.ReadOptions{Consistency: client.AllowStale})
		harness.Must(t, err)

		// This commit does not advance the position.
		_, err = c.Commit(ctx, client.AppendLaterOp(name, event.Event{Source: "/shop", Type: "due"}, time.Now().Add(time.Hour)))
		harness.Must(t, err)
		found := 0
		for _, err := range c.DelayedEvents(ctx, client.DelayedQuery{Stream: name, Consistency: client.AllowStale}) {
			harness.Must(t, err)
			found++
		}
		if found != 1 {
			t.Fatalf("got %d delayed events of %s, want 1", found, name)
		}
	}

	harness.Must(t, first.Kill())
	harness.Must(t, followers[1].Kill())
	for _, command := range []string{"events query", "events query --consistency stale", "streams ls", "streams show order-7"} {
		if got := harness.Edri(t, url, nil, strings.Fields(command)...); got.Code != 0 || !strings.Contains(got.Stdout, "order-7") {
			t.Errorf("edri %s without a quorum: %+v", command, got)
		}
	}
}
