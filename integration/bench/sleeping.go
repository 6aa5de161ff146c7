package main

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/workflows"
)

const (
	// sleepersAtOnce are started in one commit.
	sleepersAtOnce = 100
	// sleepersBefore are there before the cost of more is measured, so that a node's fixed
	// cost is not counted.
	sleepersBefore = 10_000
	// stepsAtOnce is how many steps a long run begins at a time.
	stepsAtOnce = 500
)

// sleeper is a workflow that does nothing for a day.
var sleeper = workflows.Define("bench-sleeper", 1, func(ctx workflows.Context, _ struct{}) (struct{}, error) {
	return struct{}{}, workflows.Sleep(ctx, 24*time.Hour)
})

// worker is one in this process.
type worker struct {
	*workflows.Runner
	client *client.Client
	cancel context.CancelFunc
	ended  chan error
}

func (b *bench) work(ctx context.Context, flows ...workflows.Defined) (*worker, error) {
	c, err := client.New(client.Config{Servers: b.cluster.URLs()})
	if err != nil {
		return nil, err
	}
	r, err := workflows.NewRunner(workflows.Config{}, flows...)
	if err != nil {
		return nil, errors.Join(err, c.Close())
	}
	ctx, cancel := context.WithCancel(ctx)
	w := &worker{Runner: r, client: c, cancel: cancel, ended: make(chan error, 1)}
	go func() { w.ended <- r.Run(ctx, c) }()
	return w, nil
}

func (w *worker) stop() error {
	w.cancel()
	return errors.Join(<-w.ended, w.client.Close())
}

// until waits until a condition holds, which nothing announces.
func until(ctx context.Context, holds func() (bool, error)) error {
	for {
		if ok, err := holds(); ok || err != nil {
			return err
		}
		if err := timing.Sleep(ctx, 20*time.Millisecond); err != nil {
			return err
		}
	}
}

func (w *worker) awaitDefined(ctx context.Context) error {
	return until(ctx, func() (bool, error) {
		known, err := w.client.Definitions(ctx)
		return len(known) > 0, err
	})
}

// sleeping tells the cost of sleeping runs in memory and processor time of the leader, and
// in their worker's cache.
func (b *bench) sleeping(ctx context.Context) (err error) {
	w, err := b.work(ctx, sleeper)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, w.stop()) }()
	if err := w.awaitDefined(ctx); err != nil {
		return err
	}
	here := func(n int) side { return side{name: fmt.Sprintf("%d runs sleep", n), cluster: b.cluster} }
	if err := tellIdle(ctx, here(0)); err != nil {
		return err
	}
	if err := b.sleep(ctx, w, 0, sleepersBefore); err != nil {
		return err
	}
	if err := tellIdle(ctx, here(sleepersBefore)); err != nil {
		return err
	}
	before, err := b.leaderMemory(ctx)
	if err != nil {
		return err
	}
	total := sleepersBefore + b.sleepers
	began := time.Now()
	if err := b.sleep(ctx, w, sleepersBefore, total); err != nil {
		return err
	}
	took := time.Since(began)
	fmt.Printf("%d runs went to sleep in %v, %.1f s for 10,000; their worker holds %d\n",
		b.sleepers, took.Round(time.Millisecond), took.Seconds()*10_000/float64(b.sleepers), w.Stats().Held)
	for range 2 { // work after the commits ends first
		if err := tellIdle(ctx, here(total)); err != nil {
			return err
		}
	}
	after, err := b.leaderMemory(ctx)
	if err != nil {
		return err
	}
	fmt.Printf("%d runs sleep: anonymous memory of the leader %s, before %s: %d bytes for each\n",
		total, mebibytes(after), mebibytes(before), (after-before)/int64(b.sleepers))
	return nil
}

// sleep starts runs first to last-1 and waits until all of them sleep.
func (b *bench) sleep(ctx context.Context, w *worker, first, last int) error {
	err := eachOf((last-first)/sleepersAtOnce, func(batch int64) error {
		ops := make([]client.Op, sleepersAtOnce)
		for i := range ops {
			n := first + (int(batch)-1)*sleepersAtOnce + i
			ops[i] = client.StartRunOp(workflows.Start{ID: fmt.Sprint("sleeper-", n), Type: sleeper.Name()})
		}
		_, err := w.client.Commit(ctx, ops...)
		return err
	})
	if err != nil {
		return fmt.Errorf("start runs: %w", err)
	}
	return until(ctx, func() (bool, error) { return w.Stats().Advances >= int64(last), nil })
}

// startSoon starts a run of a workflow that is about to be defined.
func startSoon(ctx context.Context, c *client.Client, s workflows.Start) (run client.RunID, err error) {
	failed := until(ctx, func() (bool, error) {
		run, _, err = c.StartRun(ctx, s)
		return err == nil, nil
	})
	return run, failed
}
