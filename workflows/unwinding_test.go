package workflows_test

import (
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
