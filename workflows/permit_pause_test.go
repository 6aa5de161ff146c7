package workflows_test

import (
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

// withNeighbour returns a workflow "pay" of three charges, and a workflow "other" of one charge in the same queue.
func withNeighbour(b *bank, before func(workflows.Context)) []workflows.Defined {
	step := b.step(inQueue(workflows.Limits{AtOnce: 1}))
	return []workflows.Defined{
		workflows.Define("pay", 1, func(ctx workflows.Context, _ int) (int, error) {
			all := []*workflows.Future[int]{step.Start(ctx, 1), step.Start(ctx, 2), step.Start(ctx, 4)}
			before(ctx)
			for _, f := range all {
				if _, err := f.Get(ctx); err != nil {
					return 0, err
				}
			}
			return len(all), nil
		}),
		workflows.Define("other", 1, func(ctx workflows.Context, n int) (int, error) { return step.Do(ctx, n) }),
	}
}

// passesAndCatchesUp checks that other runs can use the queue of the paused run "r". It then resumes that run with
// mended code while they do, so that a withdrawn permit would exceed the limit.
func (w *world) passesAndCatchesUp(b *bank, reason string, mended []workflows.Defined) {
	w.Helper()
	if got, q := w.pauseReason("r"), w.bank(); got != reason || q.Held != 0 {
		w.Fatalf("the pause is %q, and the queue is %+v", got, q)
	}
	w.start("other", "first", 5)
	completed[int](w, "first")

	w.replaceCode(mended...)
	w.start("other", "second", 7)
	time.Sleep(100 * time.Millisecond)
	w.succeeds(w.Resume("r"))
	completed[int](w, "second")
	completed[int](w, "r")
	if q := w.bank(); b.most != 1 || q.Held != 0 {
		w.Errorf("%d steps ran at once, and the queue is %+v", b.most, q)
	}
}

func TestARunThatADeployPausesFreesItsPermitsOnlyWithRules7(t *testing.T) {
	withOldAndNewRuns(t, func(w *world, isNew bool) {
		var b bank
		old := withNeighbour(&b, func(ctx workflows.Context) { _ = workflows.Sleep(ctx, time.Minute) })
		w.replaceCode(old...)
		w.start("pay", "r", 0)
		time.Sleep(1500 * time.Millisecond)
		w.flows = withNeighbour(&b, func(ctx workflows.Context) { _, _ = b.step(workflows.StepOptions{}).Do(ctx, 8) })
		w.crash()
		time.Sleep(10 * time.Second)
		if isNew {
			w.passesAndCatchesUp(&b, "divergence", old)
		} else if q := w.bank(); q.Held != 1 {
			w.Errorf("the queue is %+v, want one permit in use", q)
		}
	}, withNeighbour(new(bank), nil)...)
}

func TestAStepThatAPanicInterruptsLosesItsAttemptOnlyWithRules7(t *testing.T) {
	nap := func(ctx workflows.Context) { _ = workflows.Sleep(ctx, 1500*time.Millisecond) }
	withOldAndNewRuns(t, func(w *world, isNew bool) {
		var b bank
		w.replaceCode(withNeighbour(&b, func(ctx workflows.Context) {
			nap(ctx)
			panic("a bug")
		})...)
		w.start("pay", "r", 0)
		time.Sleep(10 * time.Second)
		if isNew {
			w.passesAndCatchesUp(&b, "panic", withNeighbour(&b, nap))
		} else {
			w.replaceCode(withNeighbour(&b, nap)...)
			w.succeeds(w.Resume("r"))
			completed[int](w, "r")
		}
		if slices.Contains(w.kinds("r"), workflows.KindWorkerLost) != isNew {
			w.Errorf("the history is %v", w.kinds("r"))
		}
	}, withNeighbour(new(bank), nap)...)
}
