package workflows_test

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// watchReports returns a function that describes the last report of the run m.
func (w *world) watchReports() func() string {
	var mu sync.Mutex
	var last []string
	w.OnAdvance(func(a *run.Advance) (usual workflowstest.Fate) {
		mu.Lock()
		defer mu.Unlock()
		if a.Run != "m" {
			return usual
		}
		last = nil
		for _, u := range a.Unfinished {
			last = append(last, fmt.Sprintf("%s:%s:%d", u.Kind, u.Name, u.Count))
		}
		if a.ExpectedError {
			last = append(last, "expected")
		}
		return usual
	})
	return func() string {
		<-time.After(time.Hour)
		mu.Lock()
		defer mu.Unlock()
		return strings.Join(last, " ")
	}
}

// takesMinutes returns a step that takes as many minutes as its input says.
func takesMinutes(name string) workflows.Step[int, int] {
	return workflows.NewStep(name, func(ctx context.Context, minutes int) (int, error) {
		select {
		case <-time.After(time.Duration(minutes) * time.Minute):
		case <-ctx.Done():
		}
		return 0, ctx.Err()
	})
}

func TestAWorkerReportsUnfinishedWork(t *testing.T) {
	t.Parallel()
	type flow = workflows.Context
	declined, down := workflows.NewError("declined", "no funds", nil), workflows.NewError("down", "no answer", nil)
	pay := takesMinutes("pay")
	flaky := workflows.NewStep("flaky", func(context.Context, int) (int, error) { return 0, down }, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Hour, Max: time.Hour}})
	payout := workflows.Define("payout", 1, func(flow, int) (int, error) { return 0, down })
	wait := func(ctx flow) error { return workflows.Sleep(ctx, time.Minute) }
	hang := func(ctx flow) error { return workflows.Sleep(ctx, 100*time.Hour) }
	returns := func(err error) func(flow) error { return func(flow) error { return err } }
	compensates := func(undo, then func(flow) error) func(flow) error {
		return func(ctx flow) error {
			workflows.Compensate(ctx, undo)
			workflows.Compensate(ctx, wait)
			return then(ctx)
		}
	}
	inBranch := func(ctx flow) *workflows.Future[int] {
		return workflows.Go(ctx, func(ctx flow) (int, error) { return payout.RunChild(ctx, 0) })
	}
	broken := workflows.NewStep("broken", func(context.Context, int) (int, error) { return 0, down }, workflows.StepOptions{Retry: workflows.Retry{Initial: time.Second, Attempts: 2}})
	brokenBranch := func(ctx flow) *workflows.Future[int] {
		return workflows.Go(ctx, func(ctx flow) (int, error) { return broken.Do(ctx, 0) })
	}
	card := workflows.NewStep("card", func(context.Context, int) (int, error) { return 0, workflows.Final(declined) })
	late := workflows.ChildOptions{Delay: time.Hour}
	for name, test := range map[string]struct {
		want string
		code func(flow) error
	}{
		"open":             {"compensation_owed::2", compensates(wait, hang)},
		"succeeded":        {"", compensates(wait, wait)},
		"compensated":      {"", compensates(wait, returns(down))},
		"half compensated": {"compensating::1 compensation_owed::1", compensates(hang, returns(down))},
		"failed refund":    {"compensation_failed::1 expected", compensates(returns(down), returns(declined))},
		"unread child":     {"child_failure_unread:payout:1", func(ctx flow) error { payout.StartChild(ctx, 0); return wait(ctx) }},
		"unread branch":    {"child_failure_unread:payout:1", func(ctx flow) error { inBranch(ctx); return wait(ctx) }},
		"read children":    {"", func(ctx flow) error { return workflows.All(ctx, inBranch(ctx), payout.StartChild(ctx, 0)) }},
		"abandoned child": {"", func(ctx flow) error {
			payout.StartChild(ctx, 0, workflows.ChildOptions{OnClose: workflows.CloseAbandon})
			return wait(ctx)
		}},
		"last step":       {"step_not_begun:pay:1", func(ctx flow) error { pay.Start(ctx, 0); return nil }},
		"loser of a race": {"", func(ctx flow) error { pay.Start(ctx, 5); return wait(ctx) }},
		"failing step":    {"step_failing:flaky:1", func(ctx flow) error { flaky.Start(ctx, 0); return wait(ctx) }},
		"unread steps":    {"step_failure_unread:broken:2", func(ctx flow) error { broken.Start(ctx, 0); brokenBranch(ctx); return wait(ctx) }},
		"caught steps":    {"", func(ctx flow) error { _ = workflows.All(ctx, broken.Start(ctx, 0), brokenBranch(ctx)); return nil }},
		"failed anyway":   {"", func(ctx flow) error { broken.Start(ctx, 0); _ = wait(ctx); return down }},
		"last child":      {"child_not_awaited:payout:1", func(ctx flow) error { payout.StartChild(ctx, 0, late); return nil }},
		"canceled child":  {"", func(ctx flow) error { payout.StartChild(ctx, 0, late).Cancel(ctx, ""); return nil }},
		"failing losers": {"", func(ctx flow) error {
			_, _ = workflows.First(ctx, pay.Start(ctx, 0), broken.Start(ctx, 0), brokenBranch(ctx), payout.StartChild(ctx, 0, late))
			return wait(ctx)
		}},
		"declined after a caught failure": {"expected", func(ctx flow) error {
			_, _ = broken.Do(ctx, 0)
			return workflows.All(ctx, card.Start(ctx, 0))
		}},
		"declined beside a failure": {"", func(ctx flow) error {
			_ = workflows.All(ctx, card.Start(ctx, 0), broken.Start(ctx, 0))
			return declined
		}},
		"declined beside a failing step": {"call_interrupted:flaky:1", func(ctx flow) error {
			flaky.Start(ctx, 0)
			_ = wait(ctx)
			return workflows.All(ctx, card.Start(ctx, 0))
		}},
		"many names": {"step_not_begun:s00:1 step_not_begun:s01:1 step_not_begun:s02:1 step_not_begun:s03:1 step_not_begun::46", func(ctx flow) error {
			for i := range 50 {
				takesMinutes(fmt.Sprintf("s%02d", i)).Start(ctx, 0)
			}
			return nil
		}},
	} {
		t.Run(name, func(t *testing.T) {
			code := func(ctx flow, _ int) (int, error) { return 0, test.code(ctx) }
			withOldAndNewRuns(t, func(w *world, isNew bool) {
				if isNew && slices.Contains([]string{"last step", "loser of a race", "many names"}, name) {
					return // a new run waits for these steps; see settle_test.go
				}
				report := w.watchReports()
				w.start("main", "m", 0)
				if got := report(); got != test.want {
					w.Errorf("the report is %q, want %q", got, test.want)
				}
			}, payout, workflows.Define("main", 1, code, workflows.Options{ExpectedErrors: []string{"declined"}}))
		})
	}
}

func TestTheFailureOfAChildThatNewCodeDropsIsUnfinishedWork(t *testing.T) {
	var bank keyedBank
	kid := workflows.Define("kid", 1, func(ctx workflows.Context, _ string) (string, error) {
		_ = workflows.Sleep(ctx, time.Hour) // until the cancel
		return "", workflows.NewError("too late", "the order has been shipped", nil)
	})
	inWorld(t, func(w *world) {
		report := w.watchReports()
		w.start("shop", "m", false)
		<-time.After(time.Minute)
		w.answer(other("kid"))
		w.deploy(bank.script("go")[0], kid)
		w.succeeds(w.Signal("m", "go", nil))
		completed[int](w, "m")
		if got, want := report(), "child_failure_unread::1"; got != want {
			w.Errorf("the report is %q, want %q", got, want)
		}
	}, bank.script("child.kid:b")[0], kid)
}

func TestACallThatACancelRefusesIsListedIfTheRunSucceeds(t *testing.T) {
	var bank keyedBank
	inWorld(t, func(w *world) {
		report := w.watchReports()
		w.start("shop", "m", false)
		<-time.After(time.Minute)
		w.succeeds(w.Cancel("m", ""))
		completed[int](w, "m")
		if got, want := report(), "step_failure_unread:payout:1"; got != want {
			w.Errorf("the report is %q, want %q", got, want)
		}
	}, shop(func(ctx workflows.Context) error {
		_ = workflows.Sleep(ctx, time.Hour)
		bank.step("payout").Start(ctx, "a")
		return nil
	}))
}

func TestARecordedCallThatNewCodeDropsIsUnfinishedWork(t *testing.T) {
	t.Parallel()
	calling := func(steps string) workflows.Defined {
		return workflows.Define("main", 1, func(ctx workflows.Context, _ int) (int, error) {
			for name := range strings.FieldsSeq(steps) {
				if _, err := takesMinutes(name).Do(ctx, len(name)); err != nil {
					return 0, err
				}
			}
			return 0, nil
		})
	}
	for steps, want := range map[string]string{"a charge": "", "a check charge": "", "a ship": "call_dropped::1", "a": "call_dropped::1"} {
		t.Run(steps, func(t *testing.T) {
			inWorldOfRules5(t, func(w *world) {
				report := w.watchReports()
				w.start("main", "m", 0)
				<-time.After(2 * time.Minute)
				w.flows = []workflows.Defined{calling(steps)}
				w.crash()
				completed[int](w, "m")
				if got := report(); got != want {
					w.Errorf("the report is %q, want %q", got, want)
				}
			}, calling("a charge"))
		})
	}
}

func TestUnfinishedWorkFormsThreeGroups(t *testing.T) {
	t.Parallel()
	var list []workflows.Unfinished
	for _, kind := range []string{"signal_dropped", "compensation_failed", "call_open", "of_a_later_release"} {
		list = append(list, workflows.Unfinished{Kind: kind})
	}
	var got []string
	for _, group := range workflows.GroupUnfinished(list) {
		for _, u := range group.Work {
			got = append(got, group.Name+": "+u.Kind)
		}
	}
	const want = "in doubt: call_open, in doubt: of_a_later_release, owed: compensation_failed, unread: signal_dropped"
	if got := strings.Join(got, ", "); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if groups := workflows.GroupUnfinished(list[:1]); len(groups) != 1 {
		t.Errorf("one item forms %d groups", len(groups))
	}
}
