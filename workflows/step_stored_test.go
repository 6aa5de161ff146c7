package workflows_test

import (
	"context"
	"sync/atomic"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
)

func TestARunReplaysWithTheOptionsThatWithUsedToDrop(t *testing.T) {
	timeout := workflows.StepOptions{StartToClose: time.Hour}
	for name, c := range map[string]struct {
		declared workflows.StepOptions
		crashes  int // during the first step
		// want is the status of a new run whose worker crashes twice.
		want workflows.Status
	}{
		"a queue":                 {workflows.StepOptions{Queue: oneAtOnce}, 0, workflows.Completed},
		"one attempt":             {workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}}, 0, workflows.Failed},
		"one attempt and a crash": {workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}}, 1, workflows.Failed},
		"one attempt in a queue":  {workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}, Queue: oneAtOnce}, 0, workflows.Failed},
		"two attempts":            {workflows.StepOptions{Retry: workflows.Retry{Attempts: 2}}, 3, workflows.Failed},
	} {
		t.Run(name, func(t *testing.T) {
			var finished atomic.Int32
			pay := workflows.NewStep("pay", func(ctx context.Context, _ int) (int, error) {
				err := timing.Sleep(ctx, time.Minute)
				if err == nil {
					finished.Add(1)
				}
				return 0, err
			}, c.declared)
			paysThrice := func(step workflows.Step[int, int]) workflows.Defined {
				return shop(func(ctx workflows.Context) (err error) {
					for i := 0; i < 3 && err == nil; i++ {
						_, err = step.Do(ctx, i)
					}
					return err
				})
			}
			// In 0.7.0, With dropped all options that it did not name.
			before, after := paysThrice(pay.With(workflows.StepOptions{}).With(timeout)), paysThrice(pay.With(timeout))
			inWorld(t, func(w *world) {
				crash := func(times int) {
					for range times {
						time.Sleep(10 * time.Second)
						w.crash()
					}
				}
				w.start("shop", "r", nil)
				crash(c.crashes)
				time.Sleep(90 * time.Second)
				w.succeeds(workflows.Check(after, w.eventsOfRun("r")))
				w.deploy(after) // during the second step
				completed[int](w, "r")
				w.succeeds(workflows.Check(after, w.eventsOfRun("r")))
				if got := finished.Load(); got != 3 {
					w.Errorf("%d steps have finished, want 3", got)
				}

				w.start("shop", "new", nil)
				crash(2)
				if got := w.wait("new").Status; got != c.want {
					w.Errorf("the new run is %s, want %s", got, c.want)
				}
				w.succeeds(workflows.Check(after, w.eventsOfRun("new")))
			}, before)
		})
	}
}

// heldLevel is a cluster that tells its workers of the level before feature.InheritedAttempts.
type heldLevel struct {
	workflows.Cluster
	run.Session
}

func (h heldLevel) Work(ctx context.Context, w run.Worker) (_ run.Session, err error) {
	h.Session, err = h.Cluster.Work(ctx, w)
	return h, err
}

func (h heldLevel) Receive() ([]run.Message, error) {
	messages, err := h.Session.Receive()
	for _, m := range messages {
		if m.Assign != nil {
			m.Assign.Run.Feature = feature.InheritedAttempts - 1
		}
	}
	return messages, err
}

func TestAtAHeldLevelWithRecordsWhatTheLastReleaseCanReplay(t *testing.T) {
	var bank keyedBank
	pay := bank.step("pay").With(workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	pays := func(step workflows.Step[string, string]) workflows.Defined {
		return shop(func(ctx workflows.Context) error {
			_, err := step.With(workflows.StepOptions{StartToClose: time.Hour}).Do(ctx, "a")
			return err
		})
	}
	hold := func(c workflows.Cluster) workflows.Cluster { return heldLevel{Cluster: c} }
	inThisWorld(t, &world{flows: []workflows.Defined{pays(pay)}, wrap: hold}, func(w *world) {
		w.start("shop", "r", nil)
		time.Sleep(10 * time.Second)
		w.crash()
		completed[int](w, "r")
		w.succeeds(workflows.Check(pays(pay.With(workflows.StepOptions{})), w.eventsOfRun("r")))
		w.succeeds(workflows.Check(pays(pay), w.eventsOfRun("r")))
	})
}
