package workflows_test

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

// program calls the steps of a list of NAME:INPUT. It does not wait for a step that ends with &. The bank books
// an input that ends with !, and the step then fails.
func (b *keyedBank) program(list string) workflows.Defined {
	return shop(func(ctx workflows.Context) error {
		for call := range strings.FieldsSeq(list) {
			call, goesOn := strings.CutSuffix(call, "&")
			name, input, _ := strings.Cut(call, ":")
			step := b.step(name)
			if strings.HasSuffix(input, "!") {
				step = workflows.NewStep(name, func(ctx context.Context, what string) (string, error) {
					b.book(ctx, what)
					return "", &workflows.Error{Type: "lost", Final: true}
				})
			}
			if goesOn {
				step.Start(ctx, input)
			} else if _, err := step.Do(ctx, input); err != nil {
				return err
			}
		}
		return nil
	})
}

func (w *world) deploy(code ...workflows.Defined) {
	w.flows = code
	w.crash()
}

func (w *world) staysPaused(id string) {
	w.Helper()
	for _, goOn := range []func(string) error{w.Resume, w.Retry} {
		time.Sleep(time.Hour)
		if got := w.pauseReason(id); got != "divergence" {
			w.Fatalf("the pause is %q", got)
		}
		w.succeeds(goOn(id))
	}
	time.Sleep(time.Hour)
}

func TestARunIsPausedIfTheIDOfAnUnfinishedStepGoesAstray(t *testing.T) {
	const old = "pay:a pay:b pay:c"
	for name, code := range map[string]string{"renamed": "pay:a wire:b wire:c", "skipped": "pay:a pay:c", "inserted item": "pay:a pay:z pay:b"} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				time.Sleep(90 * time.Second)
				if err := workflows.Check(bank.program(code), w.eventsOfRun("r")); inputDifference(err) != workflows.InputAstray {
					t.Errorf("Check: %v", err)
				}
				w.deploy(bank.program(code))
				w.staysPaused("r")
				bank.has(t, "a b")
				w.deploy(bank.program(old))
				w.succeeds(w.Resume("r"))
				completed[int](w, "r")
				bank.has(t, "a b c")
			}, bank.program(old))
		})
	}
}

func TestOtherDeploysKeepTheIDOfAnUnfinishedStep(t *testing.T) {
	for name, c := range map[string]struct{ old, code, booked string }{
		"a new field":          {"pay:a pay:b", "pay:A pay:B", "a b"},
		"the first of a name":  {"take:a pay:b", "take:a pay:B", "a b"},
		"work before it":       {"pay:a pay:b", "pay:a check:x pay:b", "a b x"},
		"work beside it":       {"pay:a pay:b", "pay:a mail:b& pay:b", "a b b"},
		"no more work near it": {"pay:a mail:b& pay:b", "pay:a pay:b", "a b b"},
	} {
		t.Run(name, func(t *testing.T) {
			var bank keyedBank
			inWorldOfRules5(t, func(w *world) {
				w.start("shop", "r", nil)
				time.Sleep(90 * time.Second)
				w.deploy(bank.program(c.code))
				time.Sleep(40 * time.Second)
				w.crash()
				completed[int](w, "r")
				bank.has(t, c.booked)
			}, bank.program(c.old))
		})
	}
}

func TestARetryGivesTheIDOfASkippedItemToNoOther(t *testing.T) {
	var bank keyedBank
	skips := bank.program("pay:a pay:c")
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		w.wait("r")
		for _, code := range []workflows.Defined{skips, bank.program("pay:a pay:c& pay:d")} { // the second does not fail
			if err := workflows.Check(code, w.eventsOfRun("r")); inputDifference(err) != workflows.InputAstray {
				t.Errorf("Check: %v", err)
			}
		}
		w.deploy(skips)
		w.succeeds(w.retryRepeating("r"))
		w.staysPaused("r")
	}, bank.program("pay:a pay:b! pay:c"))
}

func TestAnUnfinishedChildIsNotTakenForTheNextItem(t *testing.T) {
	var bank keyedBank
	pay := workflows.Define("pay", 1, bank.step("charge").Do)
	call := func(ctx workflows.Context, who string) { _, _ = pay.RunChild(ctx, who) }
	inWorldOfRules5(t, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(90 * time.Second)
		w.deploy(payroll("a c", call), pay)
		w.staysPaused("r")
	}, payroll("a b c", call), pay)
}
