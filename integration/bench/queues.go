package main

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/workflows"
)

const (
	runsInFlight = 64
	// smallBacklog is kept by starting as many runs as are granted.
	smallBacklog = 1000
	idleBacklog  = 100_000
)

// threeSteps returns a workflow of three steps whose key is its attribute "key". queue may be nil.
func threeSteps(name string, queue *workflows.Queue) *workflows.Function[int, int] {
	step := workflows.NewStep("add", func(_ context.Context, n int) (int, error) { return n + 1, nil })
	options := workflows.Options{Attributes: map[string]workflows.AttributeType{"key": workflows.TypeString}, Queue: queue}
	if queue != nil {
		options.KeyAttribute = "key"
	}
	return workflows.Define(name, 1, func(ctx workflows.Context, n int) (_ int, err error) {
		for i := 0; i < 3 && err == nil; i++ {
			n, err = step.Do(ctx, n)
		}
		return n, err
	}, options)
}

// queueBench has a client, and numbers its runs.
type queueBench struct {
	*bench
	client *client.Client
	runs   atomic.Int64
}

func (b *bench) queues(ctx context.Context) (err error) {
	limited := func(name string, l workflows.Limits) *workflows.Function[int, int] {
		return threeSteps(name, workflows.NewQueue(name, l))
	}
	plain, roomy := threeSteps("plain", nil), limited("roomy", workflows.Limits{AtOnce: 1 << 20, AtOncePerKey: 1 << 10})
	full := workflows.Limits{AtOnce: runsInFlight, MaxWaiting: 2 * b.fullEvents}
	w, err := b.work(ctx, plain, roomy, limited("small", full), limited("large", full), limited("paced", workflows.Limits{Rate: 100}))
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.stop()) }()
	q := &queueBench{bench: b, client: w.client}
	err = until(ctx, func() (bool, error) {
		known, err := q.client.Queues(ctx)
		return len(known) == 4, err
	})
	for _, measure := range []func() error{
		func() error { return q.belowTheLimit(ctx, plain, roomy) },
		func() error { return q.atARate(ctx) },
		func() error { return q.backlogs(ctx) },
	} {
		if err == nil {
			err = measure()
		}
	}
	return err
}

func (q *queueBench) belowTheLimit(ctx context.Context, plain, roomy *workflows.Function[int, int]) error {
	rateOfRuns := func(f *workflows.Function[int, int]) func() (float64, error) {
		return func() (float64, error) {
			return rateOf(ctx, runsInFlight, q.duration, func(ctx context.Context, i int, count *atomic.Int64) error {
				for {
					run, err := f.Start(ctx, q.client, 0, workflows.StartOptions{Attributes: map[string]any{"key": fmt.Sprint(i)}})
					if err == nil {
						_, err = run.Result(ctx)
					}
					if err != nil {
						return err
					}
					count.Add(1)
				}
			})
		}
	}
	var without, with float64
	if err := q.inRounds(step{&without, rateOfRuns(plain)}, step{&with, rateOfRuns(roomy)}); err != nil {
		return err
	}
	fmt.Printf("runs in a queue whose limit is not reached: %.0f/s, %.2f of the %.0f/s without a queue\n", with, with/without, without)
	return nil
}

// fill pauses a queue, and starts runs until so many wait there.
func (q *queueBench) fill(ctx context.Context, queue string, waiting, keys int) error {
	const together = 500
	if err := q.client.PauseQueue(ctx, queue); err != nil {
		return err
	}
	s, err := q.client.Queue(ctx, queue, "any")
	if err != nil {
		return err
	}
	return eachOf((waiting-int(s.Waiting))/together, func(int64) error { return q.start(ctx, queue, together, keys) })
}

func (q *queueBench) start(ctx context.Context, workflow string, runs, keys int) error {
	ops := make([]client.Op, runs)
	for i := range ops {
		n := q.runs.Add(1)
		ops[i] = client.StartRunOp(workflows.Start{
			ID: fmt.Sprintf("queued-%08d", n), Type: workflow, Input: []byte("0"), Attributes: map[string]any{"key": fmt.Sprint(n % int64(keys))},
		})
	}
	_, err := q.client.Commit(ctx, ops...)
	return err
}

// grants lets a queue go on for a time, and returns its grants a second. It starts a run for each grant.
func (q *queueBench) grants(ctx context.Context, queue string, keys int, d time.Duration) (float64, error) {
	if err := q.client.ResumeQueue(ctx, queue); err != nil {
		return 0, err
	}
	first, err := q.client.Queue(ctx, queue, "any")
	began, last, took := time.Now(), first, time.Duration(0)
	for replaced := first.Granted; err == nil && took < d; replaced = last.Granted {
		time.Sleep(100 * time.Millisecond) // between two looks
		last, err = q.client.Queue(ctx, queue, "any")
		took = time.Since(began)
		if err == nil && last.Granted > replaced {
			err = q.start(ctx, queue, int(min(last.Granted-replaced, 1000)), keys)
		}
	}
	return float64(last.Granted-first.Granted) / took.Seconds(), errors.Join(err, q.client.PauseQueue(ctx, queue))
}

func (q *queueBench) atARate(ctx context.Context) error {
	if err := q.fill(ctx, "paced", smallBacklog, 10); err != nil {
		return err
	}
	granted, err := q.grants(ctx, "paced", 10, 3*q.duration)
	fmt.Printf("a queue with a backlog grants %.3f of its rate of 100/s\n", granted/100)
	return err
}

func (q *queueBench) backlogs(ctx context.Context) error {
	keys := q.fullEvents / 10
	for _, waiting := range []int{0, min(idleBacklog, q.fullEvents)} {
		if err := q.fill(ctx, "large", waiting, keys); err != nil {
			return err
		}
		for range 2 { // work after the commits ends first
			if err := tellIdle(ctx, side{name: fmt.Sprintf("%d more runs wait", waiting), cluster: q.cluster}); err != nil {
				return err
			}
		}
	}
	if err := errors.Join(q.fill(ctx, "large", q.fullEvents, keys), q.fill(ctx, "small", smallBacklog, smallBacklog/10)); err != nil {
		return err
	}
	var small, large float64
	err := q.inRounds(
		step{&small, func() (float64, error) { return q.grants(ctx, "small", smallBacklog/10, q.duration) }},
		step{&large, func() (float64, error) { return q.grants(ctx, "large", keys, q.duration) }},
	)
	fmt.Printf("grants with %d runs waiting in %d keys: %.0f/s, %.2f of the %.0f/s with %d waiting\n", q.fullEvents, keys, large, large/small, small, smallBacklog)
	return err
}
