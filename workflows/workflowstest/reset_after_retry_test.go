package workflowstest_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// The retry of the parent records the child's result, then the call of the code, and then the child's start.
func TestAResetAfterARetryDoesNotRepeatAChildWhoseResultItKeeps(t *testing.T) {
	for kind, offset := range map[string]int{"result": 0, "call": 1, "start": 2} {
		t.Run(kind, func(t *testing.T) {
			var calls atomic.Int32
			charge := workflows.NewStep("charge", func(context.Context, int) (int, error) {
				if calls.Add(1) <= 2 {
					return 0, errors.New("down")
				}
				return 1, nil
			}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
			pay := workflows.Define("pay", 1, func(ctx workflows.Context, _ any) (int, error) { return charge.Do(ctx, 0) })
			order := workflows.Define("order", 1, func(ctx workflows.Context, _ any) (int, error) {
				paid, err := workflows.StartChildNamed[int](ctx, "pay", nil, workflows.ChildOptions{ID: "c"}).Get(ctx)
				if err != nil {
					return 0, err
				}
				return paid, workflows.Sleep(ctx, 1)
			})
			inWorld(t, func(w *world) {
				w.start("order")
				w.wantStatus(workflows.Failed)
				w.succeeds(w.RetryFailed("c", nil, nil))
				synctest.Wait()
				w.succeeds(w.RetryFailed("o", nil, nil))
				w.wantStatus(workflows.Completed)

				retried, err := w.Look("o")
				w.succeeds(err)
				history := w.Recorded(retried.Number)
				result := slices.IndexFunc(history, func(e event.Recorded) bool {
					return e.Type == workflows.HistoryPrefix+workflows.KindChildCompleted
				})
				revision := history[result+offset].Revision
				if repeats := w.planReset(engine.Reset{Revision: revision}).Repeats; len(repeats) > 0 {
					w.Errorf("the plan repeats %q", repeats)
				}
				_, err = w.Reset("o", revision)
				w.succeeds(err)
				w.wantStatus(workflows.Completed)
				if got := calls.Load(); got != 3 {
					w.Errorf("the step was called %d times, want 3", got)
				}
			}, order, pay)
		})
	}
}
