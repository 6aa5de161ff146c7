package workflows_test

import (
	"context"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows"
)

func TestAStepCannotSendAValueThatWouldNotArrive(t *testing.T) {
	withAndWithoutRefusals(t, func(t *testing.T, run execute, refuses bool) {
		p := hiddenSum{70}
		for what, send := range map[string]func(*managers.Effects) error{
			"Emit":     func(e *managers.Effects) error { e.Emit("s", "priced", p); return nil },
			"Put":      func(e *managers.Effects) error { e.Put("", "k", p); return nil },
			"Start":    func(e *managers.Effects) error { e.Start("other", "r", p); return nil },
			"Signal":   func(e *managers.Effects) error { e.Signal("r", "s", p); return nil },
			"NewError": func(*managers.Effects) error { return workflows.Final(workflows.NewError("declined", "no", p)) },
		} {
			step := workflows.NewStep("send", func(ctx context.Context, _ int) (int, error) {
				return 0, send(workflows.Effects(ctx))
			}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
			if got := run(workflows.Define("it", 1, step.Do), 0); strings.Contains(got, lostCents) != refuses {
				t.Errorf("%s: got %q, want a refusal: %v", what, got, refuses)
			}
		}
	})
}

func TestASpawnAndAQueryFollowTheRulesOfTheirRun(t *testing.T) {
	spawns := workflows.Define("spawns", 1, func(ctx workflows.Context, _ int) (workflows.RunID, error) {
		signal, _ := workflows.NewSignal[hiddenSum]("s").Message(hiddenSum{70})
		return workflows.SpawnNamed(ctx, "answers", 0, workflows.StartOptions{Signal: &signal})
	})
	query := workflows.NewQuery[int, hiddenSum]("sum")
	answers := workflows.Define("answers", 1, func(ctx workflows.Context, _ int) (int, error) {
		query.Handle(ctx, func(int) (hiddenSum, error) { return hiddenSum{70}, nil })
		return 0, nil
	})
	withOldAndNewRuns(t, func(w *world, isNew bool) {
		w.start("answers", "a", 0)
		completed[int](w, "a")
		if _, err := query.Send(w.Context(), w.Cluster, "a", 0); strings.Contains(fmt.Sprint(err), lostCents) != isNew {
			w.Errorf("the query has returned %v", err)
		}
		w.start("spawns", "r", 0)
		if !isNew {
			completed[workflows.RunID](w, "r")
		} else if _, details := w.blockedBy("r"); !strings.Contains(details, lostCents) {
			w.Errorf("the run is paused by %s", details)
		}
	}, spawns, answers)
}

func TestARunnerSilencesACode(t *testing.T) {
	late := workflows.NewStep("late", func(ctx context.Context, _ int) (int, error) {
		if workflows.Attempt(ctx) == 1 {
			time.Sleep(time.Minute)
		}
		return 0, nil
	}, workflows.StepOptions{StartToClose: time.Second})
	var logged strings.Builder
	cfg := workflows.Config{Silence: "step-does-not-stop"}
	it := workflows.Define("it", 1, late.Do)
	inThisWorld(t, &world{flows: []workflows.Defined{it}, cfg: cfg}, func(w *world) {
		w.cfg.Logger = slog.New(slog.NewTextHandler(&logged, nil))
		w.replaceCode(it)
		w.start("it", "r", 0)
		time.Sleep(time.Hour)
	})
	if got := logged.String(); strings.Contains(got, "does not stop") || !strings.Contains(got, "code=step-succeeded-late") {
		t.Errorf("logged %s", got)
	}
}
