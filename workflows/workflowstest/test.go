package workflowstest

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"runtime"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

// defaultMaxTime is the default of Config.MaxTime.
const defaultMaxTime = 366 * 24 * time.Hour

var errWaits = errors.New("a run waits for something that does not come, such as a signal; use workflowstest.Test to send it")

// Execute runs a workflow in a cluster in memory and in virtual time, and returns its result. Pass the workflows of
// its children as the last arguments. If the run does not complete, the error is a *workflows.Error. Another error
// says why the run cannot end: its code panics, for example.
//
// Each run is then replayed. If a step or another call gets a different input in the replay, the error is a
// *workflows.Divergence.
func Execute[In, Out any](t *testing.T, f *workflows.Function[In, Out], in In, with ...workflows.Defined) (out Out, err error) {
	t.Helper()
	return ExecuteWith(t, Config{}, f, in, with...)
}

// ExecuteWith is like Execute, with the settings in cfg.
func ExecuteWith[In, Out any](t *testing.T, cfg Config, f *workflows.Function[In, Out], in In, with ...workflows.Defined) (out Out, err error) {
	t.Helper()
	test(t, cfg, func(ctx context.Context, c *Cluster, worker *workflows.Runner) {
		ctx, giveUp := context.WithCancelCause(ctx)
		defer giveUp(nil)
		c.OnAdvance(func(a *run.Advance) (fate Fate) {
			if a.Block != nil {
				giveUp(fmt.Errorf("a run would be paused: %s: %s", a.Block.Reason, a.Block.Details))
			}
			return fate
		})
		go func() {
			for wait := time.Second; timing.Sleep(ctx, wait) == nil; wait *= 2 {
				synctest.Wait()
				if worker.Stats().Steps == 0 && c.isIdle() {
					giveUp(errWaits)
				}
			}
		}()
		var started workflows.RunOf[Out]
		if started, err = f.Start(ctx, c, in, workflows.StartOptions{ID: f.Name()}); err == nil {
			out, err = started.Result(ctx)
		}
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		} else if differs := compareInputs(c.histories(), append(with, f)); differs != nil {
			err = differs
		}
	}, append(with, f)...)
	return out, err
}

// Test calls f with a cluster in memory and a worker of the workflows, in a bubble of testing/synctest: while
// everything waits, the clock jumps to the next timer. Use ctx in f, and not t.Context, which is outside the
// bubble.
//
// If the cluster loses its worker, a new one starts with empty memory. When the test ends, each run is replayed.
// The test fails if a step or another call gets a different input in the replay.
func Test(t *testing.T, f func(ctx context.Context, c *Cluster), flows ...workflows.Defined) {
	t.Helper()
	TestWith(t, Config{}, f, flows...)
}

// TestWith is like Test, with the settings in cfg.
func TestWith(t *testing.T, cfg Config, f func(ctx context.Context, c *Cluster), flows ...workflows.Defined) {
	t.Helper()
	var histories [][]event.Recorded
	test(t, cfg, func(ctx context.Context, c *Cluster, _ *workflows.Runner) {
		f(ctx, c)
		histories = c.histories()
	}, flows...)
	t.Cleanup(func() { // replay last, because the test may count the calls of its code
		t.Helper()
		if err := compareInputs(histories, flows); err != nil {
			t.Error(err)
		}
	})
}

func test(t *testing.T, cfg Config, f func(context.Context, *Cluster, *workflows.Runner), flows ...workflows.Defined) {
	t.Helper()
	returned := false
	synctest.Test(t, func(t *testing.T) {
		runner, err := workflows.NewRunner(workflows.Config{Defaults: cfg.Defaults, Logger: slog.New(slog.NewTextHandler(t.Output(), nil))}, flows...)
		if err != nil {
			t.Fatal(err)
		}
		c := cfg.NewCluster()
		ctx, cancel := cfg.limitTime(t.Context())
		defer cancel()
		working, stop := context.WithCancel(ctx)
		ended := make(chan error)
		go func() { ended <- c.work(working, runner) }()
		synctest.Wait() // wait until the worker has registered the workflows
		done := make(chan struct{})
		go func() { // f needs its own goroutine, because it may call FailNow on the outer test
			defer close(done)
			f(ctx, c, runner)
			returned = true
		}()
		<-done
		if ctx.Err() != nil {
			t.Log(context.Cause(ctx)) // f has seen only that its context has ended
		}
		stop()
		if err := <-ended; err != nil {
			t.Error(err)
		}
	})
	if !returned {
		runtime.Goexit()
	}
}

// limitTime returns a context that ends after MaxTime, with a cause that names the setting.
func (cfg Config) limitTime(ctx context.Context) (context.Context, context.CancelFunc) {
	limit, words := cfg.MaxTime, cfg.MaxTime.String()
	if limit == 0 {
		limit, words = defaultMaxTime, "a year"
	}
	return context.WithTimeoutCause(ctx, limit, fmt.Errorf("a run has not ended within %s; for a longer test, set Config.MaxTime", words))
}

// work runs the worker until ctx ends, and restarts it each time the test simulates a crash.
func (c *Cluster) work(ctx context.Context, runner *workflows.Runner) error {
	for ctx.Err() == nil {
		life, die := context.WithCancel(ctx)
		c.mu.Lock()
		c.onLoss = die
		c.mu.Unlock()
		err := runner.Run(life, c)
		die()
		if err != nil {
			return err
		}
	}
	return nil
}
