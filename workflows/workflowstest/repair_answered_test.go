package workflowstest_test

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// The retry of the parent records the child's result, then the call of the code, and then the child's start.
func TestAResetAfterARetryDoesNotRepeatAChildWhoseResultItKeeps(t *testing.T) {
	for kind, offset := range map[string]int{"result": 0, "call": 1, "start": 2} {
		t.Run(kind, func(t *testing.T) {
			var calls atomic.Int32
			charge := failsTwice("charge", &calls)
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

// failsTwice returns a step whose two attempts fail. It succeeds after a retry of its run.
func failsTwice(name string, calls *atomic.Int32) workflows.Step[int, int] {
	return workflows.NewStep(name, func(context.Context, int) (int, error) {
		if calls.Add(1) <= 2 {
			return 0, errors.New("down")
		}
		return 1, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
}

func TestASecondRetryDoesNotRepeatAChildWhoseFailureTheCodeHasHandled(t *testing.T) {
	var charges, checks, invoices, shipments atomic.Int32
	charge, check, ship := failsTwice("charge", &charges), failsTwice("check", &checks), failsTwice("ship", &shipments)
	invoice := workflows.NewStep("invoice", func(context.Context, int) (int32, error) { return invoices.Add(1), nil }, workflows.StepOptions{})
	pay := workflows.Define("pay", 1, func(ctx workflows.Context, _ any) (int, error) {
		if err := workflows.Sleep(ctx, time.Minute); err != nil { // the parent fails meanwhile
			return 0, err
		}
		return charge.Do(ctx, 0)
	})
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ any) (int, error) {
		paid := workflows.StartChildNamed[int](ctx, "pay", nil, workflows.ChildOptions{OnClose: workflows.CloseAbandon})
		if _, err := check.Do(ctx, 0); err != nil {
			return 0, err
		}
		if _, err := paid.Get(ctx); err != nil {
			if _, err := invoice.Do(ctx, 0); err != nil {
				return 0, err
			}
		}
		return ship.Do(ctx, 0)
	})
	inWorld(t, func(w *world) {
		w.start("order")
		w.wantStatus(workflows.Failed)
		h := hooks.Of(w.Cluster)
		plan, err := h.Engine.PlanRetry(w.Context(), h.Node.View, engine.Retry{Run: "o", Step: "check"})
		w.succeeds(err)
		op, err := plan.Op()
		w.succeeds(err)
		w.succeeds(h.Execute(w.Context(), ops.ResetRun, op))
		w.wantStatus(workflows.Failed)

		w.succeeds(w.RetryFailed("o", nil, nil))
		w.wantStatus(workflows.Completed)
		if charges.Load() != 2 || invoices.Load() != 1 {
			w.Errorf("%d attempts to charge and %d invoices, want 2 and 1", charges.Load(), invoices.Load())
		}
	}, order, pay)
}
