package workflows_test

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"testing"

	"github.com/edri-io/edri/workflows"
)

func TestTheErrorOfACoroutineKeepsItsIdentity(t *testing.T) {
	var bank keyedBank
	flow := shop(func(ctx workflows.Context) error {
		_, err := workflows.Go(ctx, func(workflows.Context) (int, error) {
			return 0, &fs.PathError{Path: "as", Err: fs.ErrNotExist}
		}).Get(ctx)
		if errors.Is(err, fs.ErrNotExist) {
			bank.pay(ctx, "is")
		}
		if e, ok := errors.AsType[*fs.PathError](err); ok {
			bank.pay(ctx, e.Path)
		}
		return bank.chargeAll(ctx, "last")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		completed[int](w, "r")
		bank.has(w.T, "as is last")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("r")))

		// A history in which the error did not match still replays.
		w.replaceCode(bank.shop("last"))
		w.start("shop", "old", nil)
		completed[int](w, "old")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("old")))
	}, flow)
}

func TestACoroutineContinuesAWorkflowWithAnyInput(t *testing.T) {
	flow := workflows.Define("shop", 1, func(ctx workflows.Context, in any) (any, error) {
		if in != nil {
			return in, nil
		}
		return workflows.Go(ctx, func(workflows.Context) (any, error) { return nil, workflows.ContinueAsNew("next") }).Get(ctx)
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		if got := completed[string](w, "r"); got != "next" {
			w.Errorf("got %q", got)
		}
	}, flow)
}

func TestNonRetryableFindsAJoinedError(t *testing.T) {
	calls := 0
	step := workflows.NewStep("read", func(context.Context, any) (int, error) {
		calls++
		return 0, errors.Join(errors.New("close"), &fs.PathError{Err: fs.ErrNotExist})
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 3, NonRetryable: []string{"fs.PathError"}}})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		if got := w.wait("r"); got.Status != workflows.Failed || calls != 1 {
			w.Errorf("the run is %s after %d calls", got.Status, calls)
		}
	}, workflows.Define("shop", 1, step.Do))
}

func TestACoroutineMayWrapAndJoinWorkflowErrors(t *testing.T) {
	var bank keyedBank
	declined := workflows.NewError("declined", "no money", nil)
	flow := shop(func(ctx workflows.Context) error {
		_, err := workflows.Go(ctx, func(workflows.Context) (int, error) {
			return 0, fmt.Errorf("pay: %w", errors.Join(declined, workflows.NewError("late", "closed", nil)))
		}).Get(ctx)
		for _, target := range []*workflows.Error{declined, {Type: "late"}, {Type: "other"}} {
			if errors.Is(err, target) {
				bank.pay(ctx, target.Type)
			}
		}
		return bank.chargeAll(ctx, "last")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		completed[int](w, "r")
		bank.has(w.T, "declined last late")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("r")))

		// A history in which the errors did not match still replays.
		w.replaceCode(bank.shop("last"))
		w.start("shop", "old", nil)
		completed[int](w, "old")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("old")))
	}, flow)
}
