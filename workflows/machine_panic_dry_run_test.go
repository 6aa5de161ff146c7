package workflows_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestAPanicPausesTheRunBeforeItsDeferredSteps(t *testing.T) {
	var bank keyedBank
	locking := func(broken bool) workflows.Defined {
		return shop(func(ctx workflows.Context) error {
			bank.pay(ctx, "lock")
			defer bank.step("unlock").Do(workflows.WithoutCancel(ctx), "unlock")
			defer workflows.Sleep(ctx, time.Second)
			if broken {
				panic("a bug")
			}
			return bank.chargeAll(ctx, "work")
		})
	}
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		for _, stillBroken := range []bool{true, false} {
			time.Sleep(time.Hour)
			if got := w.pauseReason("r"); got != "panic" {
				w.Fatalf("the pause is %q", got)
			}
			bank.has(w.T, "lock")
			w.replaceCode(locking(stillBroken))
			w.succeeds(w.Resume("r"))
		}
		completed[int](w, "r")
		bank.has(w.T, "lock unlock work")
		w.succeeds(workflows.Check(w.flows[0], w.eventsOfRun("r")))
	}, locking(true))
}

func TestARecoveredPanicRunsItsDeferredSteps(t *testing.T) {
	var bank keyedBank
	flow := shop(func(ctx workflows.Context) error {
		defer func() {
			_ = recover()
			if err := bank.chargeAll(ctx, "report", "refund"); err != nil {
				panic(err)
			}
		}()
		defer bank.pay(ctx, "unlock")
		panic("a bug")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		completed[int](w, "r")
		bank.has(w.T, "refund report unlock")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("r")))
	}, flow)
}

func TestARecoverAfterASuccessfulDeferredStepEndsThePanic(t *testing.T) {
	var bank keyedBank
	flow := shop(func(ctx workflows.Context) error {
		bank.pay(ctx, "lock")
		defer func() {
			if bank.chargeAll(ctx, "unlock") == nil {
				_ = recover()
			}
		}()
		panic("a bug")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		completed[int](w, "r")
		bank.has(w.T, "lock unlock")
	}, flow)
}

func TestADeferredFunctionThatNeedsARealResultDoesNotHideThePanic(t *testing.T) {
	lease := workflows.NewStep("lease", func(context.Context, int) (*int, error) {
		t.Error("the deferred step ran")
		return new(1), nil
	})
	flow := shop(func(ctx workflows.Context) error {
		defer func() {
			if n, err := lease.Do(ctx, 0); err == nil {
				*n++
			}
		}()
		panic("a bug")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(time.Hour)
		if r, _ := w.Look("r"); r.Blocked == nil || !strings.Contains(string(r.Blocked.Details), "a bug") {
			w.Errorf("got the pause %+v", r.Blocked)
		}
	}, flow)
}

func TestAWaitAfterADeferredStepDoesNotHideThePanic(t *testing.T) {
	var bank keyedBank
	flow := shop(func(ctx workflows.Context) error {
		bank.pay(ctx, "lock")
		defer func() {
			if bank.chargeAll(ctx, "refund") == nil {
				_, _ = workflows.NewSignal[int]("refunded").Receive(ctx)
			}
		}()
		panic("a bug")
	})
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(time.Hour)
		bank.has(w.T, "lock")
		if got := w.pauseReason("r"); got != "panic" {
			w.Errorf("the pause is %q", got)
		}
	}, flow)
}
