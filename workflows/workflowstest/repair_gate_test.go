package workflowstest_test

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// planReset returns the plan of a reset of the run "o", after a worker has replayed it.
func (w *world) planReset(ask engine.Reset) engine.Plan {
	h := hooks.Of(w.Cluster)
	ask.Run = "o"
	plan, err := h.Engine.PlanReset(w.Context(), h.Node.View, ask)
	w.succeeds(err)
	return plan
}

// wantStatus waits for the latest run with the id "o" to end with a status.
func (w *world) wantStatus(want workflows.Status) {
	w.Helper()
	time.Sleep(time.Hour)
	v := hooks.Of(w.Cluster).Node.View()
	defer v.Close()
	r, err := engine.RunOf(v, "o", 0)
	w.succeeds(err)
	if r.Status != want {
		w.Fatalf("the run is %s, want %s", r.Status, want)
	}
}

func TestAnAtMostOnceStepThatAPersonHasEndedMustBeNamed(t *testing.T) {
	wire := workflows.NewStep("wire", func(ctx context.Context, _ int) (int, error) {
		<-ctx.Done()
		return 0, ctx.Err()
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	transfer := workflows.Define("transfer", 1, func(ctx workflows.Context, _ any) (int, error) { return wire.Do(ctx, 1) })
	inWorld(t, func(w *world) {
		w.start("transfer")
		time.Sleep(time.Second)
		w.succeeds(w.CompleteStep(w.Context(), "o", "wire", 0, workflows.NewError("error", "no answer", nil)))
		w.wantStatus(workflows.Failed)
		wantRefusal(w, w.refusalOfRetry(engine.Retry{Run: "o", Accept: workflows.AllRisks}), "--repeat 'o#1'")
		wantRefusal(w, w.refusalOfRetry(engine.Retry{Run: "o", Step: "wire"}), "--repeat 'o#1'")
		w.succeeds(w.refusalOfRetry(engine.Retry{Run: "o", Repeat: []string{"wire"}, Strict: true}))
		wantRefusal(w, w.planReset(engine.Reset{Revision: 1}).Refusal, "edri workflow reset o --revision 1 --accept decided --repeat wire")
		w.succeeds(w.planReset(engine.Reset{Revision: 1, Accept: workflows.RiskDecided, Repeat: []string{"wire"}, Strict: true}).Refusal)
	}, transfer)
}

func TestARetryThatWouldPauseIsRefusedUntilAPersonAnswers(t *testing.T) {
	var amount atomic.Int64
	charge := workflows.NewStep("charge", func(_ context.Context, n int64) (int64, error) {
		if n == 0 {
			return 0, errors.New("the bank is down")
		}
		return n, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ any) (int64, error) { return charge.Do(ctx, amount.Load()) })
	inWorld(t, func(w *world) {
		w.start("order")
		w.wantStatus(workflows.Failed)
		amount.Store(7) // as after a deploy
		wantRefusal(w, w.Retry("o"), "`edri workflow answer order --same-work charge` if it is the same work, or "+
			"`edri workflow answer order --other-work charge` if the new code does other work. Then run: edri workflow retry o")
		w.succeeds(w.AnswerChanges(w.Context(), "order", 0, workflows.ChangeAnswer{Name: "charge", Work: workflows.SameWork}))
		w.succeeds(w.Retry("o"))
		w.wantStatus(workflows.Completed)
	}, order)
}

func TestARetryOfACanceledRunRepeatsOnlyItsFailedRefund(t *testing.T) {
	for name, options := range map[string]workflows.Start{"canceled": {}, "timed out": {Timeout: time.Minute}} {
		t.Run(name, func(t *testing.T) {
			var charges atomic.Int64
			var keys []string
			charge := workflows.NewStep("charge", func(context.Context, int) (int64, error) { return charges.Add(1), nil })
			refund := workflows.NewStep("refund", func(ctx context.Context, _ int) (int, error) {
				keys = append(keys, workflows.EffectID(ctx))
				if len(keys) <= 2 {
					return 0, errors.New("the bank is down")
				}
				return 0, nil
			}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
			order := workflows.Define("order", 1, func(ctx workflows.Context, _ any) (int, error) {
				if _, err := charge.Do(ctx, 1); err != nil {
					return 0, err
				}
				workflows.Compensate(ctx, func(ctx workflows.Context) error {
					_, err := refund.Do(ctx, 1)
					return err
				})
				return 0, workflows.Sleep(ctx, 24*time.Hour)
			})
			inWorld(t, func(w *world) {
				options.ID, options.Type = "o", "order"
				_, err := w.Start(options)
				w.succeeds(err)
				time.Sleep(time.Second)
				if options.Timeout == 0 {
					w.succeeds(w.Cancel("o", "the customer has called"))
				}
				time.Sleep(time.Hour)
				w.succeeds(w.Retry("o"))
				w.wantStatus(workflows.Canceled)
				if charges.Load() != 1 || len(keys) != 3 || keys[2] != keys[0] {
					w.Errorf("got %d charges and the refunds %v, want one charge and three refunds with one key", charges.Load(), keys)
				}
				wantRefusal(w, w.Retry("o"), "has not failed")
			}, order)
		})
	}
}

func TestAResetKeepsThePositionOfAnOpenWait(t *testing.T) {
	invoice := workflows.Define("invoice", 1, func(ctx workflows.Context, _ any) (int, error) {
		return workflows.First(ctx, workflows.NextEvent(ctx, workflows.Match{Type: "paid"}))
	})
	inWorld(t, func(w *world) {
		w.start("invoice")
		time.Sleep(time.Second)
		waiting := event.Revision(len(w.Stream(workflows.HistoryStream("o"))))
		w.succeeds(w.Terminate("o", "by mistake"))
		w.Append("payments", event.Event{ID: "1", Source: "/bank", Type: "paid"})
		_, err := w.Reset("o", waiting)
		w.succeeds(err)
		w.wantStatus(workflows.Completed)
	}, invoice)
}

func TestAnOpenAbandonedChildCountsWhileItIsBeingCanceled(t *testing.T) {
	lingers := workflows.Define("lingers", 1, func(ctx workflows.Context, _ any) (int, error) {
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return workflows.Sleep(ctx, 24*time.Hour) })
		return 0, workflows.Sleep(ctx, 24*time.Hour)
	})
	parent := workflows.Define("parent", 1, func(ctx workflows.Context, _ any) (int, error) {
		return workflows.StartChildNamed[int](ctx, "lingers", nil, workflows.ChildOptions{ID: "c", OnClose: workflows.CloseAbandon}).Get(ctx)
	})
	inWorld(t, func(w *world) {
		w.start("parent")
		time.Sleep(time.Second)
		w.succeeds(w.Cancel("c", "not wanted"))
		time.Sleep(time.Second)
		wantRefusal(w, w.planReset(engine.Reset{Revision: 1, Accept: workflows.RiskDecided}).Refusal, "run c still runs")
	}, parent, lingers)
}

func TestAResetDoesNotSpawnTheWorkOfAFailedRunAgainUnasked(t *testing.T) {
	fails := workflows.Define("fails", 1, func(workflows.Context, any) (int, error) { return 0, errors.New("declined") })
	maker := workflows.Define("maker", 1, func(ctx workflows.Context, _ any) (int, error) {
		_, err := fails.Spawn(ctx, nil, workflows.StartOptions{ID: "s"})
		return 0, err
	})
	inWorld(t, func(w *world) {
		w.start("maker")
		w.wantStatus(workflows.Completed)
		wantRefusal(w, w.planReset(engine.Reset{Revision: 1}).Refusal, "is listed as a failure")
		w.succeeds(w.planReset(engine.Reset{Revision: 1, Accept: workflows.RiskReplaced}).Refusal)
	}, maker, fails)
}

func TestARetryThatStartsOverDoesNotSpawnTheWorkOfAFailedRunAgainUnasked(t *testing.T) {
	fails := workflows.Define("fails", 1, func(workflows.Context, any) (int, error) { return 0, errors.New("declined") })
	undo := workflows.NewStep("undo", func(context.Context, int) (int, error) { return 0, nil }, workflows.StepOptions{})
	book := workflows.NewStep("book", func(context.Context, int) (int, error) { return 0, errors.New("full") },
		workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
	maker := workflows.Define("maker", 1, func(ctx workflows.Context, _ any) (int, error) {
		if _, err := fails.Spawn(ctx, nil, workflows.StartOptions{}); err != nil {
			return 0, err
		}
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := undo.Do(ctx, 0)
			return err
		})
		return book.Do(ctx, 0)
	})
	inWorld(t, func(w *world) {
		w.start("maker")
		w.wantStatus(workflows.Failed)
		wantRefusal(w, w.refusalOfRetry(engine.Retry{Run: "o", Accept: workflows.RiskRepeat}), "is listed as a failure")
		w.succeeds(w.refusalOfRetry(engine.Retry{Run: "o", Accept: workflows.RiskRepeat | workflows.RiskReplaced}))
	}, maker, fails)
}

func TestAResetThatDropsSignalsIsRefusedIfTheRunHasGoneOn(t *testing.T) {
	wire := workflows.NewStep("wire", func(context.Context, int) (int, error) { return 0, nil }, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	transfer := workflows.Define("transfer", 1, func(ctx workflows.Context, _ any) (int, error) {
		if err := workflows.Sleep(ctx, time.Minute); err != nil {
			return 0, err
		}
		return wire.Do(ctx, 1)
	})
	inWorld(t, func(w *world) {
		w.start("transfer")
		time.Sleep(time.Second)
		plan := w.planReset(engine.Reset{Revision: 1, DropSignals: true})
		op, err := plan.Op()
		w.succeeds(err)
		w.wantStatus(workflows.Completed)
		err = hooks.Of(w.Cluster).Execute(w.Context(), ops.ResetRun, op)
		if event.CodeOf(err) != event.CodeRevisionConflict {
			w.Errorf("got %v, want revision_conflict, because the plan has not seen the wire", err)
		}
	}, transfer)
}

func TestAResetPastAnInvalidSignalAsksBeforeItDropsOthers(t *testing.T) {
	add := workflows.NewSignal[int]("add")
	sum := workflows.Define("sum", 1, func(ctx workflows.Context, _ any) (int, error) { return add.Receive(ctx) })
	inWorld(t, func(w *world) {
		w.start("sum")
		w.succeeds(w.Signal("o", "add", "five"))
		time.Sleep(time.Second)
		w.succeeds(w.planReset(engine.Reset{Revision: 1, DropSignals: true}).Refusal)
		w.succeeds(w.Signal("o", "add", 5))
		wantRefusal(w, w.planReset(engine.Reset{Revision: 1, DropSignals: true}).Refusal, "would lose 2 signals (add)")
		w.succeeds(w.planReset(engine.Reset{Revision: 1, DropSignals: true, Accept: workflows.RiskDecided}).Refusal)
	}, sum)
}

func TestAcceptingRepeatsDoesNotStartARunOverForADeploy(t *testing.T) {
	var deployed atomic.Bool
	step := func(name string, err error) workflows.Step[int, int] {
		return workflows.NewStep(name, func(context.Context, int) (int, error) { return 0, err }, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
	}
	check, charge, ship, notify := step("check", nil), step("charge", nil), step("ship", errors.New("no van")), step("notify", nil)
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ any) (int, error) {
		if deployed.Load() {
			_, _ = check.Do(ctx, 1)
		}
		_, _ = charge.Do(ctx, 1)
		_, err := ship.Do(ctx, 1)
		if err != nil {
			_, _ = notify.Do(ctx, 1)
		}
		return 0, err
	})
	inWorld(t, func(w *world) {
		w.start("order")
		w.wantStatus(workflows.Failed)
		deployed.Store(true)
		wantRefusal(w, w.refusalOfRetry(engine.Retry{Run: "o", Accept: workflows.RiskRepeat}), "would be paused")
	}, order)
}

func TestOneRetryRepairsChildrenThatOneOutageHasFailedWithDifferentErrors(t *testing.T) {
	var isUp atomic.Bool
	pay := workflows.NewStep("pay", func(_ context.Context, errorType string) (int, error) {
		if isUp.Load() {
			return 1, nil
		}
		return 0, workflows.NewError(errorType, "the bank is down", nil)
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})
	approved := workflows.NewSignal[int]("approved")
	payment := workflows.Define("payment", 1, func(ctx workflows.Context, how string) (int, error) {
		if how == "late" {
			_ = workflows.Sleep(ctx, time.Minute)
		}
		paid, failure := pay.Do(ctx, how)
		if how == "canceled" { // The cancel comes before this child has passed its failure on.
			if _, err := approved.Receive(ctx); err != nil {
				return 0, err
			}
		}
		return paid, failure
	})
	order := workflows.Define("order", 1, func(ctx workflows.Context, _ any) (int, error) {
		canceled := workflows.StartChildNamed[int](ctx, "payment", "canceled", workflows.ChildOptions{ID: "c"})
		late := workflows.StartChildNamed[int](ctx, "payment", "late", workflows.ChildOptions{OnClose: workflows.CloseAbandon})
		_ = workflows.Sleep(ctx, 20*time.Second)
		if _, err := workflows.StartChildNamed[int](ctx, "payment", "first", workflows.ChildOptions{}).Get(ctx); err != nil {
			return 0, err
		}
		if _, err := late.Get(ctx); err != nil {
			return 0, err
		}
		return canceled.Get(ctx)
	})
	inWorld(t, func(w *world) {
		w.start("order")
		w.wantStatus(workflows.Failed)
		isUp.Store(true)
		w.succeeds(w.Retry("o"))
		w.succeeds(w.Signal("c", "approved", 1))
		w.wantStatus(workflows.Completed)
	}, order, payment)
}
