package delivery_test

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/harness"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// Two programs call with one key at two nodes at once, and the leader is killed before anybody answers:
// there is one request, and both get its answer, as does whoever calls later.
func TestAKeyHasOneAnswerAtAllNodes(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := harness.Start(t, 3)
	ctx := harness.Within(t, time.Minute)
	leads := harness.Leader(t, c)
	followers := c.Followers(leads)
	api := harness.Connect(t, followers[0].URL(), followers[1].URL())
	subscribeType(t, ctx, api, event.Subscription{Name: "order"})
	type answer struct {
		client.Outcome
		err error
	}
	answers := make(chan answer)
	call := func(at *client.Client) {
		e := event.Event{Source: "/test", Type: "order", Data: []byte("7"), DataContentType: "application/json"}
		o, err := at.CallOutcome(ctx, "orders", e, client.CallOptions{Timeout: 50 * time.Second, Once: &client.Once{Key: "order 7"}})
		answers <- answer{o, err}
	}
	for _, n := range followers {
		go call(harness.Connect(t, n.URL()))
	}
	for _, err := range api.Tail(ctx, client.Query{Type: "order"}) {
		harness.Must(t, err)
		break
	}
	harness.Must(t, leads.Kill())

	consuming, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		ended <- api.Consume(consuming, "order", managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			return managers.Settlement{Effects: managers.Effects{Response: &event.Event{ID: d.EffectID(), Source: "/test", Type: "placed"}}}
		}})
	}()
	var first event.Position
	for i := range 3 {
		if i == 2 {
			go call(api)
		}
		a := <-answers
		if a.err != nil || len(a.Responses) != 1 {
			t.Fatalf("answer %d: %+v, %v", i, a.Outcome, a.err)
		}
		if i == 0 {
			first = a.Responses[0].Position
		}
		if got := a.Responses[0].Position; got != first {
			t.Errorf("answer %d is at position %d, the first is at %d", i, got, first)
		}
	}
	stop()
	harness.Must(t, <-ended)
	requests := 0
	for _, err := range api.Read(ctx, client.Query{Stream: "orders"}) {
		harness.Must(t, err)
		requests++
	}
	if requests != 1 {
		t.Errorf("%d requests were made, want 1", requests)
	}
}
