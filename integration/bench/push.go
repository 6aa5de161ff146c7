package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/internal/base/sample"
	"github.com/edri-io/edri/managers"
)

const (
	// pushedEvents is the backlog that each round drains.
	pushedEvents = 50_000
	// pushesPerNode is how many requests a node has under way. The handler gets as many as all nodes together.
	pushesPerNode = 64
	pushedType    = "bench.push"
)

// push drains one backlog by pushes and by a Go handler that posts to the same receiver, in turn.
func (b *bench) push(ctx context.Context) (err error) {
	nodes, err := b.another(ctx, "push", "--push-allow", "127.0.0.1")
	if nodes != nil {
		defer func() { err = errors.Join(err, nodes.Close()) }()
	}
	if err != nil {
		return err
	}
	c, err := client.New(client.Config{Servers: nodes.URLs()})
	if err != nil {
		return err
	}
	defer c.Close()
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return err
	}
	var received atomic.Int64
	receiver := &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		received.Add(1)
		w.WriteHeader(http.StatusNoContent)
	})}
	go func() { _ = receiver.Serve(port) }() // ends with Close
	defer receiver.Close()
	url := "http://" + port.Addr().String()
	if err := eachOf(pushedEvents, func(int64) error {
		pushed := event.Event{Source: "/bench", Type: pushedType, DataContentType: "application/json", Data: sample.Order(orderBytes)}
		_, err := c.Append(ctx, "pushed", event.ExpectAny, pushed)
		return err
	}); err != nil {
		return err
	}
	var rates [2][]float64
	for round := range b.rounds {
		for i, target := range []*event.Target{nil, {Push: url}} {
			before, errBefore := timeWithOwn(nodes)
			rate, err := b.drainTo(ctx, c, url, target, &received)
			after, errAfter := timeWithOwn(nodes)
			if err := errors.Join(errBefore, err, errAfter); err != nil {
				return err
			}
			rates[i] = append(rates[i], rate)
			fmt.Printf("round %d, %s: %.0f deliveries/s; processor time of all processes for each: %v\n",
				round+1, []string{"a Go handler that posts", "push"}[i], rate, ((after - before) / pushedEvents).Round(time.Microsecond))
		}
	}
	slices.Sort(rates[0])
	slices.Sort(rates[1])
	fmt.Printf("push deliveries to those of a Go handler: %.2f (medians of %d rounds; goal 0.9)\n", rates[1][b.rounds/2]/rates[0][b.rounds/2], b.rounds)
	return nil
}

// timeWithOwn returns the processor time of the nodes and of this process, which has the receiver and the handler.
func timeWithOwn(nodes *cluster.Cluster) (time.Duration, error) {
	var own syscall.Rusage
	if err := syscall.Getrusage(syscall.RUSAGE_SELF, &own); err != nil {
		return 0, err
	}
	used, err := processorTime(nodes.Nodes()...)
	return used + time.Duration(own.Utime.Nano()+own.Stime.Nano()), err
}

// drainTo returns the deliveries a second of a new subscription, until all are acknowledged. Without a target,
// a handler in this process posts the events.
func (b *bench) drainTo(ctx context.Context, c *client.Client, url string, target *event.Target, received *atomic.Int64) (rate float64, err error) {
	s := event.Subscription{Name: pushedType, Stream: "pushed", Target: target}
	received.Store(0)
	began := time.Now()
	if _, err := c.CreateSubscription(ctx, s, managers.Start{First: true}); err != nil {
		return 0, err
	}
	defer func() { err = errors.Join(err, c.DeleteSubscription(ctx, s.Name)) }()
	if target == nil {
		consuming, stop := context.WithCancel(ctx)
		ended := make(chan error, 1)
		go func() { ended <- postEach(consuming, c, url, pushesPerNode*b.nodes) }()
		defer func() { stop(); err = errors.Join(err, <-ended) }()
	}
	draining, cancel := context.WithTimeout(ctx, 2*time.Minute)
	defer cancel()
	for ; draining.Err() == nil; time.Sleep(5 * time.Millisecond) {
		if received.Load() < pushedEvents {
			continue
		}
		if info, err := c.Subscription(ctx, s.Name, client.Linearizable); err != nil || info.Pending == 0 && info.InFlight == 0 {
			return pushedEvents / time.Since(began).Seconds(), err
		}
	}
	return 0, fmt.Errorf("the receiver got %d of %d events: %w", received.Load(), pushedEvents, draining.Err())
}

// postEach is the handler that a user would write instead of a push.
func postEach(ctx context.Context, c *client.Client, url string, concurrency int) error {
	web := &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: concurrency}}
	defer web.CloseIdleConnections()
	return c.Consume(ctx, pushedType, managers.Consumer{Concurrency: concurrency, Handle: func(ctx context.Context, d managers.Delivery) managers.Settlement {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, bytes.NewReader(d.Recorded.AppendJSON(nil)))
		if err != nil {
			return managers.Settlement{Verb: managers.Nak, Reason: err.Error()}
		}
		request.Header.Set("Content-Type", "application/cloudevents+json")
		request.Header.Set("Idempotency-Key", d.EffectID())
		answer, err := web.Do(request)
		if err != nil {
			return managers.Settlement{Verb: managers.Nak, Reason: err.Error()}
		}
		_ = answer.Body.Close() // it is empty
		return managers.Settlement{Verb: managers.Ack}
	}})
}
