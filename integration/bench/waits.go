package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

const fewWaits, manyWaits = 5_000, 50_000

// waitKind is a way in which a run selects the payment of its order.
type waitKind struct {
	name  string
	match func(order string) workflows.Match
	// after is true if the payments come first. The run then begins its wait after a signal, at its own start position.
	after bool
	// isShuffled is true if orders begin and end in a random sequence, and not in that of their ids.
	isShuffled bool
}

func byOrderAndCurrency(order string) workflows.Match {
	return workflows.Match{Values: map[string]string{"/order": order, "/currency": "EUR"}}
}

var waitKinds = []waitKind{
	{name: "several fields", match: byOrderAndCurrency},
	{name: "stream prefix", match: func(order string) workflows.Match { return workflows.Match{StreamPrefix: "order/" + order + "/"} }},
	{name: "filter", match: func(order string) workflows.Match {
		return workflows.Match{Filter: &event.Filter{Exact: map[string]string{"subject": order}}}
	}},
	{name: "after", match: byOrderAndCurrency, after: true},
}

// waits compares the processor time that a node needs to end many waits for events with that for a tenth of them.
func (b *bench) waits(ctx context.Context) error {
	for _, isShuffled := range []bool{false, true} {
		for _, kind := range waitKinds {
			kind.isShuffled = isShuffled
			few, err := b.endWaits(ctx, kind, fewWaits)
			if err != nil {
				return err
			}
			many, err := b.endWaits(ctx, kind, manyWaits)
			if err != nil {
				return err
			}
			fmt.Printf("waits, %s, shuffled %t: processor time %v for %d runs, %v for %d runs, ratio %.1f (goal: at most 12)\n",
				kind.name, isShuffled, few, fewWaits, many, manyWaits, many.Seconds()/few.Seconds())
		}
	}
	return nil
}

// endWaits returns a new node's processor time from the first payment until all runs have completed. If the payments come
// first, the time begins with the first signal.
func (b *bench) endWaits(ctx context.Context, kind waitKind, runs int) (_ time.Duration, err error) {
	one := *b
	one.nodes = 1
	node, err := one.another(ctx, "waits")
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, node.Close(), os.RemoveAll(filepath.Join(b.dir, "waits"))) }()
	flow := kind.workflow()
	w, err := startWorker(ctx, node.URLs(), workflows.Config{}, flow)
	if err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, w.stop()) }()
	if err := w.client.Define(ctx, workflows.Definition{Name: flow.Name(), Version: 1}); err != nil && event.CodeOf(err) != event.CodeExists {
		return 0, err
	}
	start := func(order string) client.Op { return client.StartRunOp(workflows.Start{ID: order, Type: flow.Name()}) }
	if err := kind.forEachOrder(ctx, w.client, runs, start, workflows.KindTimerSet); err != nil {
		return 0, err
	}
	last := payOrder
	if kind.after {
		last = func(order string) client.Op {
			return client.SignalRunOp(client.RunID{ID: order}, workflows.Signal{Name: "shipped"})
		}
		if err := kind.forEachOrder(ctx, w.client, runs, payOrder, ""); err != nil {
			return 0, err
		}
	}
	before, err := processorTime(node.Nodes()...)
	if err != nil {
		return 0, err
	}
	if err := kind.forEachOrder(ctx, w.client, runs, last, workflows.KindCompleted); err != nil {
		return 0, err
	}
	after, err := processorTime(node.Nodes()...)
	return after - before, err
}

// workflow completes only if it gets the payment of its own order.
func (k waitKind) workflow() *workflows.Function[any, any] {
	return workflows.Define("bench.collect", 1, func(ctx workflows.Context, _ any) (any, error) {
		info := workflows.Info(ctx)
		match := k.match(info.ID)
		match.Type = "bench.paid"
		limited, cancel := workflows.WithTimeout(ctx, time.Hour)
		defer cancel()
		if k.after {
			match.After = info.Position
			if _, err := workflows.Signals[any](limited, "shipped").Receive(limited); err != nil {
				return nil, err
			}
		}
		paid, err := workflows.NextEvent(limited, match).Get(limited)
		if err == nil && paid.Subject != info.ID {
			err = fmt.Errorf("got the payment of %s", paid.Subject)
		}
		return nil, err
	})
}

func payOrder(order string) client.Op {
	return client.AppendOp("order/"+order+"/payments", event.ExpectAny, event.Event{
		Source: "/bench", Type: "bench.paid", Subject: order, DataContentType: "application/json",
		Data: fmt.Appendf(nil, `{"order":%q,"currency":"EUR"}`, order),
	})
}

// forEachOrder commits an operation for each order. If it gets a kind, it then waits until each run's history has an
// event of that kind.
func (k waitKind) forEachOrder(ctx context.Context, c *client.Client, orders int, op func(order string) client.Op, kind string) error {
	sequence := rand.Perm(orders)
	if !k.isShuffled {
		slices.Sort(sequence)
	}
	for numbers := range slices.Chunk(sequence, fillOps) {
		ops := make([]client.Op, len(numbers))
		for i, n := range numbers {
			ops[i] = op(fmt.Sprintf("o%05d", n))
		}
		if _, err := c.Commit(ctx, ops...); err != nil {
			return err
		}
	}
	if kind == "" {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Minute)
	defer cancel()
	for _, err := range c.Tail(ctx, client.Query{Type: workflows.HistoryPrefix + kind, From: 1}) {
		if err != nil {
			return fmt.Errorf("%d runs have no event %s: %w", orders, kind, err)
		}
		orders--
		if orders == 0 {
			return nil
		}
	}
	return ctx.Err()
}
