package workflowstest_test

import (
	"context"
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
	"github.com/edri-io/edri/workflows/workflowstest"
)

var word = workflows.NewSignal[string]("word")

// mail is a step that takes a minute, and fails for the text "bad".
var mail = workflows.NewStep("mail", func(_ context.Context, text string) (string, error) {
	time.Sleep(time.Minute)
	if text == "bad" {
		return "", errors.New("no mail")
	}
	return text, nil
}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}})

// failingTrip returns the workflow "trip", which calls wait, fails and compensates.
func failingTrip(wait func(workflows.Context)) workflows.Defined {
	return workflows.Define("trip", 1, func(ctx workflows.Context, _ any) (string, error) {
		workflows.Compensate(ctx, func(ctx workflows.Context) error {
			_, err := mail.Do(ctx, "sorry")
			return err
		})
		wait(ctx)
		return mail.Do(ctx, "bad")
	})
}

// tripParent starts the child "c" and sends it a signal.
var tripParent = workflows.Define("order", 1, func(ctx workflows.Context, _ any) (string, error) {
	child := workflows.StartChildNamed[string](ctx, "trip", nil, workflows.ChildOptions{ID: "c"})
	if err := word.SendTo(ctx, "c", "from the parent"); err != nil {
		return "", err
	}
	return child.Get(ctx)
})

// mailOneWord reads one signal and mails its text.
var mailOneWord = workflows.Define("order", 1, func(ctx workflows.Context, _ any) (string, error) {
	text, _ := word.Receive(ctx)
	return mail.Do(ctx, text)
})

// world is a cluster with one worker and a fake clock.
type world struct {
	*testing.T
	*workflowstest.Cluster
	stopWorker func()
}

func inWorld(t *testing.T, f func(*world), flows ...workflows.Defined) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithCancel(t.Context())
		w := &world{t, workflowstest.NewCluster(), cancel}
		runner, err := workflows.NewRunner(workflows.Config{}, flows...)
		w.succeeds(err)
		done := make(chan error, 1)
		go func() { done <- runner.Run(ctx, w.Cluster) }()
		t.Cleanup(func() { w.succeeds(<-done) })
		synctest.Wait()
		f(w)
	})
}

func (w *world) succeeds(err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
}

func (w *world) start(flow string) {
	_, err := w.Start(workflows.Start{ID: "o", Type: flow})
	w.succeeds(err)
}

func wantRefusal(w *world, err error, text string) {
	w.Helper()
	if event.CodeOf(err) != event.CodeCheckFailed || !strings.Contains(err.Error(), text) {
		w.Errorf("got %v, want check_failed with %q", err, text)
	}
}

// refusalOfRetry plans a retry, and returns why the cluster would refuse it.
func (w *world) refusalOfRetry(ask engine.Retry) error {
	h := hooks.Of(w.Cluster)
	plan, err := h.Engine.PlanRetry(w.Context(), h.Node.View, ask)
	w.succeeds(err)
	_, err = plan.Op()
	return err
}

// refusalOfReset returns why the cluster would refuse a strict reset of the run "o" to its start.
func (w *world) refusalOfReset(dropSignals bool) error {
	v := hooks.Of(w.Cluster).Node.View()
	defer v.Close()
	plan, err := engine.Reset{Run: "o", Revision: 1, DropSignals: dropSignals}.Plan(v)
	w.succeeds(err)
	_, err = plan.Op()
	return err
}

func TestARepairReportsTheEventThatARunWouldForget(t *testing.T) {
	for _, how := range []string{"received", "pending", "in a child", "with a position"} {
		t.Run(how, func(t *testing.T) {
			match, flow := workflows.Match{Type: "paid"}, "trip"
			check := func(w *world, err error) { wantRefusal(w, err, "would forget the event paid at position") }
			switch how {
			case "in a child":
				flow = "order"
			case "with a position":
				match.After = 1
				check = (*world).succeeds
			}
			trip := failingTrip(func(ctx workflows.Context) {
				_, _ = workflows.NextEvent(ctx, match).Get(ctx)
			})
			inWorld(t, func(w *world) {
				w.start(flow)
				time.Sleep(time.Minute)
				w.succeeds(w.refusalOfReset(false))
				if how == "pending" {
					w.stopWorker()
					time.Sleep(time.Hour)
				}
				w.Append("payments", event.Event{ID: "1", Source: "/bank", Type: "paid"})
				time.Sleep(time.Second)
				check(w, w.refusalOfReset(false))
				if how == "pending" {
					return
				}
				time.Sleep(2 * time.Hour)
				check(w, w.refusalOfRetry(engine.Retry{Run: "o", Accept: workflows.RiskRepeat}))
			}, tripParent, trip)
		})
	}
}

func TestARepairReportsTheSignalThatAChildWouldLose(t *testing.T) {
	const lost = "child c would start over without the signal word"
	trip := failingTrip(func(ctx workflows.Context) {
		_ = workflows.Sleep(ctx, time.Hour)
		_, _ = word.Receive(ctx)
	})
	inWorld(t, func(w *world) {
		w.start("order")
		time.Sleep(time.Minute)
		w.succeeds(w.refusalOfReset(false)) // The parent sends its own signal again.
		w.succeeds(w.Signal("c", "word", "from outside"))
		wantRefusal(w, w.refusalOfReset(false), lost)
		w.succeeds(w.refusalOfReset(true))
		time.Sleep(2 * time.Hour)
		wantRefusal(w, w.refusalOfRetry(engine.Retry{Run: "o", Accept: workflows.RiskRepeat}), lost)
	}, tripParent, trip)
}

// passWords sends each word to the run "o" with pass_signal, and waits until all runs have ended.
func (w *world) passWords(words string) (run uint64) {
	for text := range strings.FieldsSeq(words) {
		signal, _ := word.Message(text)
		number, err := w.Start(workflows.Start{ID: "o", Type: "order", Conflict: workflows.ConflictUse, Signal: &signal, PassSignal: true})
		w.succeeds(err)
		run = number
	}
	time.Sleep(time.Hour)
	return run
}

func TestARetryAsksBeforeItRepeatsAPassedSignal(t *testing.T) {
	inWorld(t, func(w *world) {
		ask := engine.Retry{Run: "o", Number: w.passWords("bad x"), Accept: workflows.RiskReplaced}
		w.passWords("y")
		wantRefusal(w, w.refusalOfRetry(ask), "has passed 1 unread signal")
		ask.Accept |= workflows.RiskRepeat
		w.succeeds(w.refusalOfRetry(ask))
	}, mailOneWord)
}

func TestARunThatRepeatsAFailedRunGetsItsUnreadSignals(t *testing.T) {
	inWorld(t, func(w *world) {
		w.passWords("bad x y")
		signal, _ := word.Message("a")
		_, err := w.Start(workflows.Start{ID: "o", Type: "order", Reuse: workflows.ReuseIfFailed, Signal: &signal})
		w.passWords("z")
		w.succeeds(err)
		mailed := ""
		for _, e := range w.Stream(workflows.HistoryStream("o")) {
			var end struct{ Result string }
			if e.Type == workflows.HistoryPrefix+workflows.KindCompleted {
				w.succeeds(json.Unmarshal(e.Data, &end))
			}
			mailed += end.Result
		}
		if mailed != "axyz" {
			w.Errorf("mailed %q, want axyz", mailed)
		}
	}, mailOneWord)
}

func TestAResetReportsAnEventThatCameAfterTheRunHadEnded(t *testing.T) {
	waits := workflows.Define("waits", 1, func(ctx workflows.Context, _ any) (int, error) {
		return workflows.First(ctx, workflows.NextEvent(ctx, workflows.Match{Type: "paid"}), workflows.After(ctx, time.Minute))
	})
	inWorld(t, func(w *world) {
		w.start("waits")
		time.Sleep(time.Hour)
		w.Append("payments", event.Event{ID: "1", Source: "/bank", Type: "refunded"})
		w.succeeds(w.refusalOfReset(false))
		w.Append("payments", event.Event{ID: "2", Source: "/bank", Type: "paid"})
		wantRefusal(w, w.refusalOfReset(false), "would miss the event paid at position")
	}, waits)
}
