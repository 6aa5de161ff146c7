package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/workflows"
)

// pass lets virtual time pass.
func pass(d time.Duration) {
	<-time.After(d)
	synctest.Wait()
}

// deaf is a step function that takes a time, whatever its context says.
func deaf(_ context.Context, d time.Duration) (string, error) {
	<-time.After(d)
	return "done", nil
}

// timed returns a workflow whose result tells how and when some code has ended.
func timed(name string, code func(workflows.Context, time.Duration) (string, error)) workflows.Defined {
	return workflows.Define(name, 1, func(ctx workflows.Context, d time.Duration) (string, error) {
		began := workflows.Now(ctx)
		out, err := code(ctx, d)
		if e, ok := errors.AsType[*workflows.Error](err); ok {
			out = e.Type + string(e.Details)
		}
		return fmt.Sprint(out, " after ", workflows.Now(ctx).Sub(began).Round(time.Second)), nil
	})
}

func (w *world) endsWith(id, want string) {
	w.Helper()
	if got := completed[string](w, id); got != want {
		w.Errorf("run %s: got %q, want %q", id, got, want)
	}
}

func TestOnlyAHardTimeoutEndsTheWaitForAStepThatDoesNotStop(t *testing.T) {
	step := workflows.NewStep("deaf", deaf)
	inWorld(t, func(w *world) {
		w.start("timeout", "blocked", time.Hour)
		w.start("timeout", "just late", time.Minute+400*time.Millisecond)
		w.start("cancel", "canceled", 2*time.Hour)
		w.start("soft", "its result counts", time.Hour)
		w.start("both", "canceled first", time.Hour)
		w.endsWith("its result counts", "done after 1h0m0s")
		w.endsWith("canceled first", "edri.canceled after 2m1s")
		w.endsWith("blocked", "edri.canceled after 1m1s")
		w.endsWith("just late", "done after 1m0s")
		w.endsWith("canceled", "done after 2h0m0s")
	}, timed("timeout", func(ctx workflows.Context, d time.Duration) (string, error) {
		limited, cancel := workflows.WithHardTimeout(ctx, time.Minute)
		defer cancel()
		return step.Do(limited, d)
	}), timed("soft", func(ctx workflows.Context, d time.Duration) (string, error) {
		limited, cancel := workflows.WithTimeout(ctx, time.Minute)
		defer cancel()
		return step.Do(limited, d)
	}), timed("both", func(ctx workflows.Context, d time.Duration) (string, error) {
		limited, stop := workflows.WithHardTimeout(ctx, 2*time.Minute)
		defer stop()
		inner, cancel := workflows.WithCancel(limited)
		f := step.Start(inner, d)
		_ = workflows.Sleep(ctx, time.Minute)
		cancel()
		return f.Get(ctx)
	}), timed("cancel", func(ctx workflows.Context, d time.Duration) (string, error) {
		inner, cancel := workflows.WithCancel(ctx)
		f := step.Start(inner, d)
		_ = workflows.Sleep(ctx, time.Minute)
		cancel()
		return f.Get(ctx)
	}))
}

func TestStepsThatIgnoreTheirTimeoutsHoldUpNoRun(t *testing.T) {
	var blocked atomic.Int32
	hangs := workflows.NewStep("hangs", func(ctx context.Context, d time.Duration) (string, error) {
		blocked.Add(1)
		return deaf(ctx, d)
	}, workflows.StepOptions{StartToClose: time.Second, Retry: workflows.Retry{Attempts: 2}})
	step := workflows.NewStep("deaf", deaf)
	once := step.With(workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	flows := []workflows.Defined{timed("hangs", hangs.Do), timed("plain", step.Do), timed("once", once.Do)}
	clog := func(w *world, id string, want int32) {
		w.start("hangs", id, time.Hour)
		pass(time.Minute)
		if got := blocked.Load(); got != want {
			w.Errorf("%d functions are blocked, want %d", got, want)
		}
	}
	inThisWorld(t, &world{flows: flows, cfg: workflows.Config{Steps: 2}}, func(w *world) {
		defer pass(3 * time.Hour)
		clog(w, "a", 2)
		w.start("plain", "has a slot", 0)
		w.endsWith("has a slot", "done after 0s")

		clog(w, "b", 4)
		w.start("plain", "moves", 0)
		pass(time.Minute)
		if look, _ := w.Look("moves"); look.Status != workflows.Running {
			w.Errorf("beyond the limit of abandoned functions, a run is %s", look.Status)
		}
		first := w.stop
		w.work()
		pass(time.Minute)
		if look, _ := w.Look("moves"); look.Status != workflows.Completed {
			w.Errorf("beside an idle worker, a run is %s", look.Status)
		}
		w.stop()
		w.stop = first

		w.start("once", "cannot move", 0)
		w.endsWith("cannot move", "done after 0s")
	})
}
