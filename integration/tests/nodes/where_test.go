package nodes_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

const whereWanted = "data.wanted = true"

// appendHalfWanted appends pairs of events, and returns the positions of the events that whereWanted selects.
func appendHalfWanted(t *testing.T, ctx context.Context, api *client.Client, pairs, padding int) (wanted []event.Position) {
	t.Helper()
	for range pairs {
		other := event.Event{Source: "/shop", Type: "order.placed", Data: []byte(`{"wanted":false}`)}
		selected := other
		selected.Data = fmt.Appendf(nil, `{"wanted":true,"padding":"%s"}`, strings.Repeat("x", padding))
		done, err := api.Commit(ctx, client.AppendOp("orders", event.ExpectAny, other), client.AppendOp("orders", event.ExpectAny, selected))
		harness.Must(t, err)
		wanted = append(wanted, done.Results[1].Position)
	}
	return wanted
}

func expectNextPositions(t *testing.T, what string, r *client.Reader, want []event.Position) {
	t.Helper()
	for _, p := range want {
		if !r.Next() || r.Event().Position != p {
			t.Fatalf("%s: got position %d, %v; want %d", what, r.Event().Position, r.Err(), p)
		}
	}
}

func TestAWhereHasNoGapAndNoRepeatWhenItsNodeIsKilled(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, 3*time.Minute)
	for _, n := range c.Nodes() {
		harness.WaitUntil(t, ctx, func() bool {
			s, err := n.Status(ctx)
			return err == nil && s.FeatureLevel == harness.Level
		})
	}
	victim := harness.Leader(t, c)
	others := c.Followers(victim)
	urls := []string{victim.URL(), others[0].URL(), others[1].URL()}
	api := harness.Connect(t, urls...)
	s := event.Subscription{Name: "review", Stream: "orders", Where: "data.wanted = false", OrderingKey: event.OrderByStream}
	_, err := api.CreateSubscription(ctx, s, managers.Start{})
	harness.Must(t, err)
	s.Where = whereWanted // both leaders must use the update
	_, err = api.UpdateSubscription(ctx, s, false)
	harness.Must(t, err)
	want := appendHalfWanted(t, ctx, api, 24, 512<<10) // more than a connection buffers

	killed := make(chan struct{})
	m, err := managers.New(s.Name, managers.Config{Existing: true})
	harness.Must(t, err)
	second := want[1]
	managers.Handle(m, "order.placed", func(ctx context.Context, _ map[string]any) (managers.Effects, error) {
		if managers.DeliveryFrom(ctx).Position == second {
			select {
			case <-killed:
			case <-ctx.Done():
			}
		}
		return managers.Emit("reviews", "order.reviewed", 1), nil
	})
	working, stopWork := context.WithCancel(ctx)
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(working, api) }) // the reviews show whether it works
	defer running.Wait()
	defer stopWork()

	q := client.Query{From: 1, Where: whereWanted}
	read := harness.Connect(t, urls...).OpenRead(ctx, q)
	defer read.Close()
	tail := harness.Connect(t, urls...).OpenTail(ctx, q)
	defer tail.Close()
	reviews := api.OpenTail(ctx, client.Query{From: 1, Stream: "reviews"})
	defer reviews.Close()
	expectNextPositions(t, "read", read, want[:1])
	expectNextPositions(t, "tail", tail, want[:1])
	reviews.Next()
	causes := []event.Position{reviews.Event().Cause}

	harness.Must(t, victim.Kill())
	close(killed)
	expectNextPositions(t, "read", read, want[1:])
	if read.Next() || read.Err() != nil {
		t.Errorf("after the last event: position %d, %v", read.Event().Position, read.Err())
	}
	want = append(want, appendHalfWanted(t, ctx, api, 5, 0)...)
	expectNextPositions(t, "tail", tail, want[1:])
	for len(causes) < len(want) && reviews.Next() {
		causes = append(causes, reviews.Event().Cause)
	}
	if !slices.Equal(causes, want) {
		t.Errorf("the subscription handled %v, %v; want %v", causes, reviews.Err(), want)
	}
}
