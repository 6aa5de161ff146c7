package workflows_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/edri-io/edri/workflows"
)

func TestWithKeepsTheRetryPolicy(t *testing.T) {
	calls := 0
	once := workflows.NewStep("pay", func(ctx context.Context, _ any) (int, error) {
		calls++
		if workflows.Attempt(ctx) < 3 {
			return 0, errors.New("no answer")
		}
		return 0, nil
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	flow := workflows.Define("shop", 1, once.With(workflows.StepOptions{StartToClose: time.Minute}).Do)
	inWorld(t, func(w *world) {
		w.start("shop", "r", nil)
		if got := w.wait("r"); got.Status != workflows.Failed || calls != 1 {
			w.Errorf("the run is %s after %d calls", got.Status, calls)
		}
		w.succeeds(workflows.Check(flow, w.eventsOfRun("r")))
		w.succeeds(workflows.Check(workflows.Define("shop", 1, once.Do), w.eventsOfRun("r")))

		// A history in which With has dropped the policy still replays.
		w.replaceCode(workflows.Define("shop", 1, once.With(workflows.StepOptions{}).Do))
		w.start("shop", "old", nil)
		completed[int](w, "old")
		w.succeeds(workflows.Check(flow, w.eventsOfRun("old")))
	}, flow)
}
