package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/cluster"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

const (
	// stepsAtOnce is how many steps a long run begins at a time.
	stepsAtOnce = 500
	// A cluster for the console has ten events for each run, and fewRows of each thing so that its pages are full.
	eventsPerRun = 10
	fewRows      = 60
	// Of runsAtOnce runs with one id, each terminates the one before it. Only the last needs a worker.
	runsAtOnce   = 100
	longRun      = "long"
	longRunSteps = 5000
)

// The input of a run of shownOrder says how it goes.
const (
	orderCompletes = iota
	orderFails
	orderSleeps
	orderRetries
	orderWays
)

var quiet = slog.New(slog.DiscardHandler)

var shownStep = workflows.NewStep("charge", func(_ context.Context, way int) (int, error) {
	switch way {
	case orderFails:
		return 0, workflows.Final(workflows.NewError("declined", "the card is declined", nil))
	case orderRetries:
		return 0, errors.New("the bank answers 503")
	}
	return 1, nil
}, workflows.StepOptions{Retry: workflows.Retry{Initial: 24 * time.Hour}})

var shownOrder = workflows.Define("bench-order", 1, func(ctx workflows.Context, way int) (int, error) {
	if _, err := shownStep.Do(ctx, way); err != nil || way != orderSleeps {
		return 0, err
	}
	return 0, workflows.Sleep(ctx, 24*time.Hour)
})

var shownLong = workflows.Define("bench-steps", 1, func(ctx workflows.Context, _ int) (int, error) {
	for range longRunSteps / stepsAtOnce {
		var some []workflows.Awaitable
		for range stepsAtOnce {
			some = append(some, shownStep.Start(ctx, orderCompletes))
		}
		if err := workflows.All(ctx, some...); err != nil {
			return 0, err
		}
	}
	return 0, nil
})

// filled is a cluster with something to show on each page.
type filled struct {
	*cluster.Cluster
	client *client.Client
	runs   int
	story  event.Position
}

// newFilled gives a cluster about so many runs, ten times as many events, a tenth as many keys, and a hundredth as many dead letters.
func newFilled(ctx context.Context, c *cluster.Cluster, runs int) (s *filled, err error) {
	s = &filled{Cluster: c, runs: runs}
	if s.client, err = client.New(client.Config{Servers: c.URLs()}); err != nil {
		return nil, err
	}
	began := time.Now()
	// The runs make two events each.
	if err := fillOrders(ctx, c.URLs(), 0, max(runs*(eventsPerRun-2)/blockEvents, 1)); err != nil {
		return nil, err
	}
	var running sync.WaitGroup
	defer running.Wait()
	working, stop := context.WithCancel(ctx)
	defer stop()
	for _, fill := range []func(context.Context, *sync.WaitGroup) error{s.fillRuns, s.fillKeys, s.fillSubscriptions} {
		if err := fill(working, &running); err != nil {
			return nil, err
		}
	}
	last, err := lastPosition(ctx, c)
	fmt.Printf("filled a cluster with %d events and %d runs in %v\n", last, runs, time.Since(began).Round(time.Second))
	return s, err
}

func (s *filled) fillRuns(ctx context.Context, running *sync.WaitGroup) error {
	runner, err := workflows.NewRunner(workflows.Config{Logger: quiet}, shownOrder, shownLong)
	if err != nil {
		return err
	}
	running.Go(func() { _ = runner.Run(ctx, s.client) }) // the waits below show that it runs
	if _, err := startSoon(ctx, s.client, workflows.Start{ID: "first", Type: shownOrder.Name(), Input: []byte("0")}); err != nil {
		return err
	}
	start := func(id string, way int) client.Op {
		return client.StartRunOp(workflows.Start{ID: id, Type: shownOrder.Name(), Input: []byte(strconv.Itoa(way % orderWays)), Conflict: workflows.ConflictTerminate})
	}
	few := orderWays * fewRows
	err = eachBy(orderFillers, (s.runs-few)/runsAtOnce, func(n int64) error {
		_, err := s.client.Commit(ctx, slices.Repeat([]client.Op{start(fmt.Sprint("many-", n), int(n))}, runsAtOnce)...)
		return err
	})
	var ops []client.Op
	for i := range few {
		ops = append(ops, start(fmt.Sprint("few-", i), i))
	}
	if _, failed := s.client.Commit(ctx, ops...); err != nil || failed != nil {
		return errors.Join(err, failed)
	}
	if s.runs >= longRunSteps/2 { // the small cluster would be mostly this run
		run, err := startSoon(ctx, s.client, workflows.Start{ID: longRun, Type: shownLong.Name(), Input: []byte("0")})
		if err == nil {
			_, err = s.client.WaitRun(ctx, run)
		}
		if err != nil {
			return err
		}
	}
	return until(ctx, func() (bool, error) {
		r, err := s.client.Run(ctx, client.RunID{ID: fmt.Sprint("few-", few-1)}, client.Linearizable)
		return r.Advance > 0 && runner.Stats().Advances >= int64(few+(s.runs-few)/runsAtOnce), err
	})
}

func (s *filled) fillKeys(ctx context.Context, _ *sync.WaitGroup) error {
	if _, err := s.client.CreateBucket(ctx, "stock", client.BucketConfig{}); err != nil {
		return err
	}
	spec := client.ScheduleSpec{Cron: "0 3 * * *", Action: client.ScheduleAction{Stream: "days", Event: event.Event{Type: "day.ended"}}}
	if _, err := s.client.CreateSchedule(ctx, "nightly", spec); err != nil {
		return err
	}
	return s.commitEach(ctx, fewRows+s.runs/10, func(i int) client.Op {
		return client.PutKeyOp("stock", fmt.Sprint("k", i), []byte("7"), client.PutOptions{})
	})
}

// fillSubscriptions makes one subscription that has everything before it, one that selects nothing of it, and one with dead letters.
func (s *filled) fillSubscriptions(ctx context.Context, running *sync.WaitGroup) error {
	m, err := managers.New("rejects", managers.Config{Logger: quiet, Concurrency: 64})
	if err != nil {
		return err
	}
	managers.Handle(m, "bench.parcel", func(context.Context, managers.Delivery) (managers.Effects, error) {
		return managers.Effects{}, managers.Reject(errors.New("no address"))
	})
	managers.Handle(m, "bench.paid", func(context.Context, managers.Delivery) (managers.Effects, error) {
		return managers.Emit("parcels", "bench.parcel", 1), nil
	})
	running.Go(func() { _ = m.Run(ctx, s.client) }) // the dead letters show that it runs
	letters := fewRows + s.runs/100
	err = errors.Join(
		s.client.Subscribe(ctx, event.Subscription{Name: "behind"}, managers.Start{First: true}),
		s.client.Subscribe(ctx, event.Subscription{Name: "picky", Filter: event.Filter{Exact: map[string]string{"region": "none"}}}, managers.Start{First: true}),
		until(ctx, func() (bool, error) {
			info, _ := s.client.Subscription(ctx, m.Name(), client.Linearizable) // it comes soon
			return info.Members > 0, nil
		}),
		s.commitEach(ctx, letters-1, func(int) client.Op {
			return client.AppendOp("parcels", event.ExpectAny, event.Event{Source: "/bench", Type: "bench.parcel"})
		}))
	if err != nil {
		return err
	}
	paid, err := s.client.Append(ctx, "payments", event.ExpectAny, event.Event{Source: "/bench", Type: "bench.paid"})
	s.story = paid.Position
	if err != nil {
		return err
	}
	return until(ctx, func() (bool, error) {
		info, err := s.client.Subscription(ctx, m.Name(), client.Linearizable)
		return info.Dead >= letters, err
	})
}

// commitEach commits so many operations, many at a time.
func (s *filled) commitEach(ctx context.Context, count int, op func(i int) client.Op) error {
	const atOnce = 500
	return eachBy(orderFillers, (count+atOnce-1)/atOnce, func(n int64) error {
		var ops []client.Op
		for i := int(n-1) * atOnce; i < min(int(n)*atOnce, count); i++ {
			ops = append(ops, op(i))
		}
		_, err := s.client.Commit(ctx, ops...)
		return err
	})
}
