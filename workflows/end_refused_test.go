package workflows_test

import (
	"context"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// limitAdvances fails the test if a worker keeps sending advances. Such a loop would stop the virtual clock.
func (w *world) limitAdvances(most int) {
	sent := 0
	w.OnAdvance(func(*run.Advance) (f workflowstest.Fate) {
		if sent++; sent == most+1 {
			w.Errorf("the worker has sent more than %d advances", most)
			f.Refuse = event.Errorf(event.CodeRevisionConflict, "give up the run")
		}
		return f
	})
}

// A worker leaves a permit to the next worker while it gives up a run. The signal waits behind that permit.
func TestADrainedRunEndsAlthoughASignalWaitsBehindAPermit(t *testing.T) {
	var b bank
	queued := b.step(inQueue(workflows.Limits{AtOnce: 1}))
	direct := workflows.NewStep("direct", func(context.Context, int) (int, error) {
		<-time.After(3 * time.Second)
		return 0, nil
	}, workflows.StepOptions{})
	race := workflows.Define("race", 1, func(ctx workflows.Context, _ int) (signaled bool, err error) {
		if _, err = workflows.First(ctx, direct.Start(ctx, 0), queued.Start(ctx, 1)); err == nil {
			_, signaled, err = workflows.Signals[any](ctx, "go").TryReceive(ctx)
		}
		return signaled, err
	})
	inWorld(t, func(w *world) {
		w.limitAdvances(20)
		w.start("pay", "holder", 1)
		<-time.After(time.Second / 4)
		w.start("race", "r", 0)
		<-time.After(time.Second / 4)
		w.Drain("r")
		<-time.After(time.Second)
		w.succeeds(w.Signal("r", "go", nil))
		if !completed[bool](w, "r") {
			w.Error("the code has missed the signal")
		}
	}, race, fanOut(queued))
}
