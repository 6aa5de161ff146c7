package client_test

import (
	"context"
	"sync"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

func order(data string) event.Event {
	return event.Event{Source: "/shop", Type: "order.place", DataContentType: "application/json", Data: []byte(data)}
}

func TestCallsWithOneKeyHaveOneAnswer(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	if err := c.Subscribe(ctx, event.Subscription{Name: "shop"}, managers.Start{First: true}); err != nil {
		t.Fatal(err)
	}
	working, stop := context.WithCancel(ctx)
	ended := make(chan error, 1)
	go func() {
		ended <- c.Consume(working, "shop", managers.Consumer{Handle: func(_ context.Context, d managers.Delivery) managers.Settlement {
			if d.Type != "order.place" {
				return managers.Settlement{}
			}
			return managers.Settlement{Effects: managers.Effects{Response: &event.Event{ID: d.EffectID(), Source: "/shop", Type: "order.placed"}}}
		}})
	}()
	once := client.CallOptions{Once: &client.Once{Key: "order 7"}}
	outcomes := make([]client.Outcome, 8)
	var calls sync.WaitGroup
	for i := range outcomes {
		calls.Go(func() {
			var err error
			if outcomes[i], err = c.CallOutcome(ctx, "", order(`7`), once); err != nil || len(outcomes[i].Responses) != 1 {
				t.Errorf("call %d: %+v, %v", i, outcomes[i], err)
			}
		})
	}
	calls.Wait()
	made := 0
	for _, o := range outcomes {
		if !o.Replayed {
			made++
		}
		if o.Request != outcomes[0].Request {
			t.Errorf("requests %d and %d were made", outcomes[0].Request, o.Request)
		}
	}
	if made != 1 {
		t.Errorf("%d of the calls say that they made the request", made)
	}
	stop()
	if err := <-ended; err != nil {
		t.Error(err)
	}

	// The answer is known, whoever would handle such a request now.
	if err := c.DeleteSubscription(ctx, "shop"); err != nil {
		t.Fatal(err)
	}
	if got, err := c.Call(ctx, "", order(`7`), once); err != nil || got.Position != outcomes[0].Responses[0].Position {
		t.Errorf("without a subscription: %+v, %v", got, err)
	}
	if id, err := c.Send(ctx, "", order(`7`), once); err != nil || id != outcomes[0].Request {
		t.Errorf("sent %d, %v", id, err)
	}
	for what, want := range map[string]event.Code{"7": event.CodeNoResponder, "8": event.CodeIDConflict} {
		o := once
		if what == "7" {
			o.Once = &client.Once{Key: "another"}
		}
		if _, err := c.Call(ctx, "", order(what), o); event.CodeOf(err) != want {
			t.Errorf("%s: got %v, want %s", what, err, want)
		}
	}
	if _, err := c.Call(ctx, "", order(`7`), client.CallOptions{Once: &client.Once{}}); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("an empty key: %v", err)
	}
}

func TestACommitWithAKeySaysWhereTheFirstStands(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	ctx, c := emptyNode(t)
	var first event.Position
	for i := range 3 {
		r, err := c.Commit(ctx, client.OnceOp(client.Once{Key: "order 7"}), client.AppendOp("orders", 0, order(`7`)))
		if i == 0 {
			if first = r.Position; err != nil {
				t.Fatal(err)
			}
			if _, ok := client.UsedAt(err); ok {
				t.Error("the first commit finds its key used")
			}
		} else if at, ok := client.UsedAt(err); !ok || at != first {
			t.Errorf("got %v, used at %d, want %d", err, at, first)
		}
	}
	if _, err := c.Commit(ctx, client.OnceOp(client.Once{}), client.AppendOp("orders", 0, order(`7`))); event.CodeOf(err) != event.CodeInvalid {
		t.Errorf("an empty key: %v", err)
	}
}
