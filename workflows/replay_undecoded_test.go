package workflows_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
)

// valueReaders get a number from somewhere, as a T.
func valueReaders[T any]() map[string]func(workflows.Context) error {
	step := workflows.NewStep("label", func(context.Context, any) (label T, _ error) { return label, nil })
	child := workflows.Define("seven", 1, func(workflows.Context, any) (none T, _ error) { return none, nil })
	failure := func(_ T, err error) error { return err }
	return map[string]func(workflows.Context) error{
		"step":   func(ctx workflows.Context) error { return failure(step.Do(ctx, nil)) },
		"child":  func(ctx workflows.Context) error { return failure(child.StartChild(ctx, nil).Get(ctx)) },
		"signal": func(ctx workflows.Context) error { return failure(workflows.Signals[T](ctx, "label").Receive(ctx)) },
		"update": func(ctx workflows.Context) error {
			workflows.HandleUpdate(ctx, "label", func(workflows.Context, T) (int, error) { return 0, nil }, nil)
			return nil
		},
	}
}

// labeling charges, reads a value and waits. If it cannot read the value it refunds, unless it ignores that.
func labeling(bank *keyedBank, read func(workflows.Context) error, ignores bool) []workflows.Defined {
	return []workflows.Defined{shop(func(ctx workflows.Context) error {
		bank.pay(ctx, "charge")
		workflows.Compensate(ctx, func(ctx workflows.Context) error { return bank.chargeAll(ctx, "refund") })
		if err := read(ctx); err != nil && !ignores {
			return err
		}
		_, err := workflows.Signals[any](ctx, "delivered").Receive(ctx)
		return err
	}), workflows.Define("seven", 1, func(workflows.Context, any) (int, error) { return 7, nil })}
}

func (w *world) startLabeling(of string) {
	w.start("shop", "r", 7)
	time.Sleep(time.Hour)
	switch of {
	case "signal":
		w.succeeds(w.Signal("r", "label", 7))
	case "update":
		_, err := w.Update(w.Context(), "r", "label", 7)
		w.succeeds(err)
	}
	time.Sleep(time.Hour)
}

func TestAHistoryThatNewCodeCannotDecodePausesTheRun(t *testing.T) {
	slow.Test(t)
	for _, name := range []string{
		"step", "child", "signal", "update", "input", "step ignored", "child ignored", "signal ignored",
		"step uncounted", "child uncounted", "update uncounted", "input uncounted",
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			of, how, _ := strings.Cut(name, " ")
			old := labeling(&bank, valueReaders[int]()[of], how == "ignored")
			changed := labeling(&bank, valueReaders[string]()[of], how == "ignored")
			if of == "input" {
				old = labeling(&bank, valueReaders[int]()["step"], false)
				changed[0] = workflows.Define("shop", 1, func(workflows.Context, string) (int, error) { return 0, nil })
			}
			w := &world{flows: old}
			if how == "uncounted" {
				w.rules = replayrules.EachInput
			}
			inThisWorld(t, w, func(w *world) {
				w.startLabeling(of)
				if err := workflows.Check(changed[0], w.eventsOfRun("r")); err == nil || !strings.Contains(err.Error(), "cannot decode the recorded") {
					t.Errorf("Check: %v", err)
				}
				w.replaceCode(changed...)
				w.succeeds(w.Signal("r", "delivered", nil))
				if got := w.pauseReason("r"); got != "undecodable history" {
					w.Fatalf("the pause is %q", got)
				}
				w.replaceCode(old...)
				w.succeeds(w.Resume("r"))
				completed[int](w, "r")
				bank.has(t, "charge")
			})
		})
	}
}

func TestAValueThatTheRunNeverDecodedFailsAgainInAReplay(t *testing.T) {
	slow.Test(t)
	for name, rules := range map[string]uint32{"counted": 0, "uncounted": replayrules.EachInput} {
		for _, of := range []string{"child", "signal"} {
			t.Run(of+" "+name, func(t *testing.T) {
				var bank keyedBank
				inThisWorld(t, &world{flows: labeling(&bank, valueReaders[string]()[of], true), rules: rules}, func(w *world) {
					w.startLabeling(of)
					w.crash()
					w.succeeds(w.Signal("r", "delivered", nil))
					completed[int](w, "r")
					w.succeeds(workflows.Check(w.flows[0], w.eventsOfRun("r")))
				})
			})
		}
	}
}

func readLater[T any]() workflows.Defined {
	step := workflows.NewStep("label", func(context.Context, any) (label T, _ error) { return label, nil })
	return shop(func(ctx workflows.Context) error {
		label := step.Start(ctx, nil)
		_ = workflows.Sleep(ctx, time.Hour)
		_, err := label.Get(ctx)
		return err
	})
}

func TestARecordedResultThatOnlyNewCodeReadsPausesTheRunToo(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(time.Minute)
		w.replaceCode(readLater[string]())
		time.Sleep(time.Hour)
		if got := w.pauseReason("r"); got != "undecodable history" {
			t.Errorf("the pause is %q", got)
		}
	}, readLater[int]())
}
