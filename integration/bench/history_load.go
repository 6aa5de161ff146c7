package main

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"sync"
	"sync/atomic"
	"time"

	report "github.com/edri-io/edri/bench"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

const (
	endlessSearches      = 4
	filteringSubscribers = 100
)

// besideSearches compares the latency of appends with and without searches at the leader.
func (h *historyBench) besideSearches(ctx context.Context) error {
	for _, producers := range []int{1, 64} {
		var p99 [2][]float64
		for range h.rounds {
			for i, searches := range []int{endlessSearches, 0} {
				f, err := h.appendBeside(ctx, searches, producers)
				if err != nil {
					return err
				}
				p99[i] = append(p99[i], f.P99.Seconds()*1000)
			}
		}
		atMost(2, fmt.Sprintf("p99 of appends, %d at a time, beside four endless searches at the leader ÷ alone", producers), "ms", middle(p99[0]), middle(p99[1]))
	}
	return nil
}

func (h *historyBench) appendBeside(ctx context.Context, searches, producers int) (report.Figure, error) {
	leader, err := h.shop.Leader(ctx)
	if err != nil {
		return report.Figure{}, err
	}
	c, err := client.New(client.Config{Servers: []string{leader.URL()}})
	if err != nil {
		return report.Figure{}, err
	}
	defer c.Close()
	var searching sync.WaitGroup
	defer searching.Wait()
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	for range searches {
		searching.Go(func() {
			for ctx.Err() == nil {
				for _, err := range c.Read(ctx, client.Query{Where: `data.customer = "nobody"`}) {
					stop(err)
				}
			}
		})
	}
	f, err := h.appends(ctx, h.shop, producers)
	return f, errors.Join(err, context.Cause(ctx))
}

// filtered compares subscriptions that select by a path with subscriptions that select by an extension.
func (h *historyBench) filtered(ctx context.Context) error {
	var found [2][]float64
	for range h.rounds {
		for i, byPath := range []bool{true, false} {
			rate, err := h.deliverByCustomer(ctx, byPath)
			if err != nil {
				return err
			}
			found[i] = append(found[i], rate)
		}
	}
	atLeast(0.8, "100 subscriptions, filters on one path ÷ on an extension", "events/s", middle(found[0]), middle(found[1]))
	return nil
}

// deliverByCustomer gives each customer a subscription, and returns the rate at which orders are appended and handled.
func (h *historyBench) deliverByCustomer(ctx context.Context, byPath bool) (rate float64, err error) {
	const kind = "bench.ordered"
	var members sync.WaitGroup
	var handled atomic.Int64
	consuming, stop := context.WithCancelCause(ctx)
	defer func() {
		stop(nil)
		members.Wait()
		err = errors.Join(err, eachOf(filteringSubscribers, func(n int64) error { return h.client.DeleteSubscription(ctx, fmt.Sprint("c-", n-1)) }))
	}()
	blocks := max(h.orderEvents/shopBlock/20, 1)
	done := make(chan struct{})
	consumer := managers.Consumer{Member: "bench", Concurrency: 16, Handle: func(context.Context, managers.Delivery) managers.Settlement {
		if handled.Add(1) == int64(blocks*shopBlock) {
			close(done)
		}
		return managers.Settlement{Verb: managers.Ack}
	}}
	for i := range filteringSubscribers {
		s := event.Subscription{Name: fmt.Sprint("c-", i), Filter: event.Filter{Exact: map[string]string{"type": kind}}}
		if byPath {
			s.Where = fmt.Sprintf("data.customer = %q", s.Name)
		} else {
			s.Filter.Exact["customer"] = s.Name
		}
		if _, err := h.client.CreateSubscription(ctx, s, managers.Start{Now: true}); err != nil {
			return 0, err
		}
		members.Go(func() { stop(h.client.Consume(consuming, s.Name, consumer)) })
	}
	random := rand.New(rand.NewPCG(1, 0))
	began := time.Now()
	for range blocks {
		ops := make([]client.Op, shopBlock)
		for i := range ops {
			customer := i % filteringSubscribers
			ops[i] = client.AppendOp("ordered", event.ExpectAny, event.Event{
				Source: "/shop", Type: kind, DataContentType: "application/json", Data: orderData(random, i, customer),
				Extensions: map[string]event.Value{"customer": event.String(fmt.Sprint("c-", customer))},
			})
		}
		if _, err := h.client.Commit(ctx, ops...); err != nil {
			return 0, err
		}
	}
	select {
	case <-done:
		return float64(blocks*shopBlock) / time.Since(began).Seconds(), nil
	case <-consuming.Done():
		return 0, context.Cause(consuming)
	}
}
