package workflows_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

var (
	double = workflows.NewStep("double", func(_ context.Context, n int) (int, error) { return 2 * n, nil })
	// pickOnce runs at most once, so that its begin is recorded.
	pickOnce = workflows.NewStep("pick", func(_ context.Context, n int) (int, error) { return n, nil },
		workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
)

// wide starts n steps at a time, and returns their results.
var wide = workflows.Define("wide", 1, func(ctx workflows.Context, n int) (string, error) {
	var all []*workflows.Future[int]
	for i := range n {
		step := double
		if i%100 == 99 {
			step = pickOnce
		}
		all = append(all, step.Start(ctx, 1))
	}
	slept := workflows.Sleep(ctx, time.Second) // there is room for more than steps
	sum, failed := 0, 0
	for _, f := range all {
		got, err := f.Get(ctx)
		if err != nil {
			failed++
		}
		sum += got
	}
	return fmt.Sprintf("%d, %d failed, %v", sum, failed, slept), nil
})

func TestStepsBeyondTheBoundWaitForTheirTurn(t *testing.T) {
	slow.Test(t)
	inWorld(t, func(w *world) {
		advances := 0
		w.OnAdvance(func(*run.Advance) (f workflowstest.Fate) {
			advances++
			f.LoseAfter = advances == 4 || advances == 9
			return f
		})
		w.start("wide", "r", 5000)
		// Steps that run at most once fail where their worker is lost.
		got, failed := completed[string](w, "r"), 0
		for ; failed <= 50 && got != fmt.Sprintf("%d, %d failed, <nil>", 9950-failed, failed); failed++ {
		}
		if failed > 50 {
			t.Errorf("it is %s", got)
		}
		r, err := w.Look("r")
		if err != nil {
			t.Fatal(err)
		}
		if err := workflows.Check(wide, w.Recorded(r.Number)); err != nil {
			t.Error(err)
		}
	}, wide)
}

func TestStepsThatWaitAreCanceledWithTheirContext(t *testing.T) {
	slow.Test(t)
	inWorld(t, func(w *world) {
		w.start("impatient", "r", 0)
		if got, want := completed[string](w, "r"), "0 done, 3000 canceled, then 2"; got != want {
			t.Errorf("it is %s, want %s", got, want)
		}
	}, workflows.Define("impatient", 1, func(ctx workflows.Context, _ int) (string, error) {
		scope, cancel := workflows.WithCancel(ctx)
		var all []*workflows.Future[int]
		for range 3000 {
			all = append(all, hangs.Start(scope, 1))
		}
		if err := workflows.Sleep(ctx, time.Minute); err != nil {
			return "", err
		}
		cancel()
		done, canceled := 0, 0
		for _, f := range all {
			if _, err := f.Get(ctx); err == nil {
				done++
			} else {
				canceled++
			}
		}
		then, err := double.Do(ctx, 1)
		return fmt.Sprintf("%d done, %d canceled, then %d", done, canceled, then), err
	}))
}

var hangs = workflows.NewStep("hangs", func(ctx context.Context, _ int) (int, error) {
	<-ctx.Done()
	return 0, ctx.Err()
})

// A run that began by the rule of before, 2,000 steps at a time and an error for the next, goes
// on by it.
func TestARunKeepsTheRuleForStepsThatItBeganBy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	code := workflows.Define("many", 1, func(ctx workflows.Context, n int) (failed int, err error) {
		var all []*workflows.Future[int]
		for range n {
			all = append(all, double.Start(ctx, 1))
		}
		for _, f := range all {
			if _, err := f.Get(ctx); err != nil {
				failed++
			}
		}
		return failed, nil
	})
	var history []event.Recorded
	add := func(kind string, data any) {
		b, err := json.Marshal(data)
		if err != nil {
			t.Fatal(err)
		}
		history = append(history, event.Recorded{
			Event: event.Event{Type: workflows.HistoryPrefix + kind, Data: b}, Stream: "run/r", Revision: event.Revision(len(history) + 1),
		})
	}
	add(workflows.KindStarted, run.Started{Type: "many", Version: 1, Input: json.RawMessage("2001"), Seed: "1"})
	for seq := uint64(2000); seq > 0; seq-- { // those that the new rule would have wait came first
		add(workflows.KindStepCompleted, run.StepRecord{Seq: seq, Name: "double", Attempt: 1, Result: json.RawMessage("2")})
	}
	add(workflows.KindCompleted, run.EndRecord{Result: json.RawMessage("1")})
	if err := workflows.Check(code, history); err != nil {
		t.Error(err)
	}
	if err := workflows.Check(code, history[:1000]); err != nil {
		t.Errorf("while its steps are under way: %v", err)
	}
}

// numbered is of workflows that call upTo.
var numbered = workflows.Options{Attributes: map[string]workflows.AttributeType{"n": workflows.TypeNumber}}

// upTo has so many events in a history, at little cost.
func upTo(ctx workflows.Context, events int) {
	for workflows.Info(ctx).Events < events {
		workflows.Upsert(ctx, map[string]any{"n": 1})
	}
}

func TestALongRunIsToldInTimeToContinueAsNew(t *testing.T) {
	slow.Test(t)
	inWorld(t, func(w *world) {
		w.start("long", "r", 45_000)
		if got := completed[string](w, "r"); got != "continued" {
			t.Errorf("it is %s", got)
		}
	}, workflows.Define("long", 1, func(ctx workflows.Context, events int) (string, error) {
		if events == 0 {
			return "continued", nil
		}
		upTo(ctx, events-1)
		if _, err := double.Do(ctx, 1); err != nil {
			return "", err
		}
		upTo(ctx, events)
		if _, err := double.Do(ctx, 1); !errors.Is(err, &workflows.Error{Type: workflows.ErrorQuota}) {
			return "", fmt.Errorf("the next step: %v", err)
		}
		return "", workflows.ContinueAsNew(0)
	}, numbered))
}

func TestAStepThatFailsForEverDoesNotFillTheHistory(t *testing.T) {
	slow.Test(t)
	tries := 0
	inWorld(t, func(w *world) {
		w.start("stubborn", "r", 0)
		if got := completed[int](w, "r"); got != 100 {
			t.Errorf("it took %d attempts", got)
		}
		r, err := w.Look("r")
		if err != nil {
			t.Fatal(err)
		}
		if n := len(w.Recorded(r.Number)); n > 45_010 {
			t.Errorf("its history has %d events", n)
		}
	}, workflows.Define("stubborn", 1, func(ctx workflows.Context, _ int) (int, error) {
		upTo(ctx, 44_998)
		return workflows.NewStep("stubborn", func(context.Context, int) (int, error) {
			if tries++; tries < 100 {
				return 0, errors.New("not yet")
			}
			return tries, nil
		}).Do(ctx, 0)
	}, numbered))
}
