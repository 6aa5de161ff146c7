package server

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/explain"
	"github.com/edri-io/edri/workflows"
)

// carts has a workflow that reads one item, and then does as a step is told.
type carts struct {
	*gate
	t     *testing.T
	items chan cartItem
}

// cartItem is an item that the step has, and how the run goes on: end, read, continue or fail.
type cartItem struct {
	n    int
	next chan string
}

var cart = client.RunID{ID: "cart"}

func newCarts(t *testing.T) *carts {
	c := &carts{newGate(t), t, make(chan cartItem, 100)}
	type item struct{ N int }
	pack := workflows.NewStep("pack", func(ctx context.Context, it item) (string, error) {
		told := make(chan string, 1)
		c.items <- cartItem{it.N, told}
		select {
		case next := <-told:
			if next == "fail" {
				return "", workflows.Final(errors.New("no box"))
			}
			return next, nil
		case <-ctx.Done():
			return "", ctx.Err()
		}
	})
	runner := must[*workflows.Runner](t)(workflows.NewRunner(workflows.Config{Grace: time.Millisecond}, workflows.Define("cart", 1,
		func(ctx workflows.Context, it item) (next string, err error) {
			for next = "read"; next == "read"; {
				if it, err = workflows.Signals[item](ctx, "added").Receive(ctx); err != nil {
					return "", err
				}
				next, err = pack.Do(ctx, it)
			}
			if next == "continue" {
				return "", workflows.ContinueAsNew(it)
			}
			return next, err
		})))
	ctx, cancel := context.WithCancel(c.ctx)
	ended := make(chan error, 1)
	go func() { ended <- runner.Run(ctx, c.admin) }()
	t.Cleanup(func() { cancel(); <-ended })
	c.check(c.admin.Define(c.ctx, workflows.Definition{Name: "cart", Version: 1}))
	c.subscribe(access.Admin, ofType("carts", "added", event.Target{StartWorkflow: "cart", Signal: "added", RunID: "/id"}))
	return c
}

func (c *carts) check(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *carts) run() client.Run {
	return must[client.Run](c.t)(c.admin.Run(c.ctx, cart, client.Linearizable))
}

// add returns when the items are in the history of the run.
func (c *carts) add(items ...int) {
	for _, n := range items {
		c.emit("added", fmt.Sprintf(`{"id":"cart","n":%d}`, n))
	}
	last := must[client.Status](c.t)(c.admin.Status(c.ctx)).LastPosition
	must[client.Handled](c.t)(c.admin.WaitHandled(c.ctx, "carts", last))
	await(c.ctx, c.t, "an empty inbox", func() bool { return c.run().Unread == 0 })
}

func (c *carts) packs(want int, next string) {
	c.t.Helper()
	select {
	case got := <-c.items:
		if got.n != want {
			c.t.Fatalf("the run packs item %d, want %d", got.n, want)
		}
		if next != "" {
			got.next <- next
		}
	case <-c.ctx.Done():
		c.t.Fatalf("no run packs item %d", want)
	}
}

// ends waits for the end of a run, and compares the states of its signals.
func (c *carts) ends(id client.RunID, want ...string) {
	c.t.Helper()
	must[client.RunOutcome](c.t)(c.admin.WaitRun(c.ctx, id))
	c.shows(id, want...)
}

// shows compares the states of a run's signals.
func (c *carts) shows(id client.RunID, want ...string) {
	c.t.Helper()
	r := must[client.Run](c.t)(c.admin.Run(c.ctx, id, client.Linearizable))
	timeline := must[*explain.Timeline](c.t)(explain.ReadTimeline(c.ctx, c.admin, r))
	var got []string
	for _, item := range timeline.Items {
		if item.Kind == "signal" || item.Kind == "unhandled" {
			got = append(got, item.State)
		}
	}
	if !slices.Equal(got, want) {
		c.t.Errorf("the signals are %s, want %s", strings.Join(got, ", "), strings.Join(want, ", "))
	}
}

func TestASignalShowsAsTakenOnlyWhenTheCodeHasReadIt(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c := newCarts(t)
	c.add(1)
	c.check(c.admin.SignalRun(c.ctx, cart, workflows.Signal{Name: "adedd"}))
	c.add(2)
	c.shows(cart, "taken", "unread", "unread")
	c.packs(1, "read")
	await(c.ctx, t, "the second item to be read", func() bool { return c.run().UnreadSignals["added"] == 0 })
	c.shows(cart, "taken", "unread", "taken")
}

func TestUnreadSignalsOfEventsGoToTheNextRun(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, test := range map[string]func(c *carts, first client.RunID){
		"completed": func(c *carts, first client.RunID) {
			c.packs(1, "read")
			c.packs(2, "end")
			c.ends(first, "taken", "taken", "unread", "unread", "2 signals passed to the next run")
			c.packs(3, "end")
		},
		"continued": func(c *carts, _ client.RunID) {
			c.packs(1, "continue")
			c.packs(2, "continue")
			c.packs(3, "end")
		},
		"canceled": func(c *carts, first client.RunID) {
			c.packs(1, "")
			c.check(c.admin.CancelRun(c.ctx, first, ""))
			c.packs(2, "read")
			c.packs(3, "end")
		},
		"retried": func(c *carts, first client.RunID) {
			c.packs(1, "fail")
			c.ends(first, "taken", "unread", "unread", "unread")
			must[client.RunID](c.t)(c.admin.RetryFailedRun(c.ctx, first, "", ""))
			c.packs(1, "end")
			c.packs(2, "read")
			c.packs(3, "end")
		},
		"failed before another event": func(c *carts, first client.RunID) {
			c.packs(1, "read")
			c.packs(2, "fail")
			c.ends(first, "taken", "taken", "unread", "unread")
			c.add(4)
			c.packs(3, "end")
			c.packs(4, "end")
		},
		"terminated": func(c *carts, first client.RunID) {
			c.packs(1, "read")
			c.packs(2, "read")
			c.packs(3, "")
			c.check(c.admin.TerminateRun(c.ctx, first, ""))
			c.ends(cart, "taken", "taken", "taken", "unread")
			c.add(4)
		},
		"beside a client's signal": func(c *carts, first client.RunID) {
			c.check(c.admin.SignalRun(c.ctx, first, workflows.Signal{Name: "added", Input: []byte(`{"n":9}`)}))
			c.packs(1, "read")
			c.packs(2, "read")
			c.packs(3, "end")
			c.ends(first, "taken", "taken", "taken", "unread", "unread", "1 signal passed to the next run")
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := newCarts(t)
			c.add(1, 2, 3, 4)
			test(c, c.run().RunID)
			c.packs(4, "end")
			c.ends(cart, "taken")
		})
	}
}
