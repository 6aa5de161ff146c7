package workflows_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

const totalTimeout = `edri.timeout{"timeout":"schedule_to_close"}`

// holderAndWaiter returns a workflow whose step has no limit, and one whose step has a minute in all.
func holderAndWaiter(options workflows.StepOptions) []workflows.Defined {
	holds := workflows.NewStep("deaf", deaf, options)
	options.ScheduleToClose = time.Minute
	waits := holds.With(options)
	return []workflows.Defined{timed("holds", holds.Do), timed("waits", waits.Do), workflows.Define("fails", 1, waits.Do)}
}

func TestTheTotalTimeoutEndsTheWaitForAPermit(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start("waits", "in time", 0) // its timer must go with its claim
		w.endsWith("in time", "done after 0s")
		w.start("holds", "holder", time.Hour)
		pass(time.Second)
		w.start("waits", "late", 0)
		w.start("fails", "retried", 0)
		w.endsWith("late", totalTimeout+" after 1m0s")
		w.wait("retried")
		if q := w.bank(); q.Waiting != 0 || q.Granted != 2 {
			w.Errorf("the queue is %+v", q)
		}
		w.wait("holder")
		if err := w.RetryFailed("retried", nil, nil); err != nil {
			w.Fatal(err)
		}
		w.endsWith("retried", "done")
	}, holderAndWaiter(inQueue(workflows.Limits{AtOnce: 1}))...)
}

func TestATimeoutInAQueuePausesTheRunIfThePolicySaysSo(t *testing.T) {
	options := inQueue(workflows.Limits{AtOnce: 1})
	options.Retry.Exhausted = workflows.Pause
	inWorld(t, func(w *world) {
		w.start("holds", "holder", time.Hour)
		pass(time.Second)
		w.start("fails", "paused", 0)
		pass(2 * time.Minute)
		if blocked := w.runner.Stats().Blocked; blocked != 1 {
			w.Errorf("%d runs are paused", blocked)
		}
		w.wait("holder")
		w.crash()
		if err := w.Retry("paused"); err != nil {
			w.Fatal(err)
		}
		w.endsWith("paused", "done")
	}, holderAndWaiter(options)...)
}

func TestAStepWhosePermitGrewStaleWaitsNoLongerThanItsTotalTimeout(t *testing.T) {
	inWorld(t, func(w *world) {
		w.start("holds", "first", 0)
		w.wait("first")
		w.start("waits", "late", 0)
		pass(time.Second)
		w.stop()
		pass(time.Minute)
		w.work()
		w.endsWith("late", totalTimeout+" after 1m1s")
	}, holderAndWaiter(inQueue(workflows.Limits{Rate: 1, Per: 50 * time.Second}))...)
}

func TestTheTotalTimeoutEndsTheWaitForASlot(t *testing.T) {
	inThisWorld(t, &world{flows: holderAndWaiter(workflows.StepOptions{}), cfg: workflows.Config{Steps: 1}}, func(w *world) {
		w.start("holds", "holder", time.Hour)
		pass(time.Second)
		w.start("waits", "late", 0)
		w.endsWith("late", totalTimeout+" after 1m0s")
		w.wait("holder")
	})
}
