package workflows_test

import (
	"bytes"
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestAResultBehindTheTimerThatFailsTheRunIsCompensated(t *testing.T) {
	var bank keyedBank
	flow := shop(func(ctx workflows.Context) error {
		workflows.Go(ctx, func(ctx workflows.Context) (int, error) {
			err := bank.chargeAll(ctx, "charge")
			if err == nil {
				workflows.Compensate(ctx, func(ctx workflows.Context) error { return bank.chargeAll(ctx, "refund") })
			}
			return 0, err
		})
		_ = workflows.Sleep(ctx, 30*time.Second)
		return workflows.NewError("late", "", nil)
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		<-time.After(10 * time.Second)
		w.joinInputs("r", 2*time.Minute)
		history := w.Recorded(w.wait("r").Number)
		bank.has(w.T, "charge refund")
		w.succeeds(workflows.Check(flow, history))

		// An earlier release has ended the run in the place of the mark.
		mark := slices.IndexFunc(history, isLateMark)
		end := slices.IndexFunc(history, func(e event.Recorded) bool { return e.Type == workflows.HistoryPrefix+workflows.KindFailed })
		if mark < 0 {
			w.Fatalf("the history has no mark: %v", w.kinds("r"))
		}
		w.succeeds(workflows.Check(flow, slices.Delete(history, mark, end)))
	}, flow)
}

// Workers of earlier releases cannot replay the mark.
func TestASignalBehindTheTimerThatFailsTheRunLeavesNoMark(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		<-time.After(10 * time.Second)
		w.joinInputs("r", 2*time.Minute)
		<-time.After(time.Minute)
		w.succeeds(w.Signal("r", "unread", nil))
		if slices.ContainsFunc(w.Recorded(w.wait("r").Number), isLateMark) {
			w.Errorf("the history has the mark: %v", w.kinds("r"))
		}
	}, shop(func(ctx workflows.Context) error {
		workflows.Go(ctx, func(ctx workflows.Context) (int, error) {
			return workflows.Signals[int](ctx, "never").Receive(workflows.WithoutCancel(ctx))
		})
		_ = workflows.Sleep(ctx, 30*time.Second)
		return workflows.NewError("late", "", nil)
	}))
}

func isLateMark(e event.Recorded) bool { return bytes.Contains(e.Data, []byte("edri.late-results")) }

// joinInputs lets a run's inputs queue up behind the advance of a signal, so that they come in one call.
func (w *world) joinInputs(id string, d time.Duration) {
	until := time.Now().Add(d)
	w.OnAdvance(func(*run.Advance) (fate workflowstest.Fate) {
		if time.Now().Before(until) {
			fate.Refuse = event.Errorf(event.CodeUnavailable, "try again")
		}
		return fate
	})
	w.succeeds(w.Signal(id, "any", nil))
}
