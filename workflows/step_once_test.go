package workflows_test

import (
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

// The cluster notes a lost worker before the history has the repetition's start, as it does after a restart.
func TestALossBeforeItsStartDoesNotUseUpTheRepetitionOfAnAtMostOnceStep(t *testing.T) {
	t.Parallel()
	withOldAndNewRuns(t, func(w *world, _ bool) {
		w.start("shop", "r", false)
		time.Sleep(30 * time.Second)
		w.crash()
		if r := w.wait("r"); r.Err == nil || r.Err.Type != workflows.ErrorUnknown {
			w.Fatalf("the run is %s: %v", r.Status, r.Err)
		}
		lost := false
		w.OnAdvance(func(*run.Advance) workflowstest.Fate {
			first := !lost
			lost = true
			return workflowstest.Fate{LoseBefore: first}
		})
		w.succeeds(w.RetryFailed("r", []string{"wire"}, nil))
		completed[int](w, "r")
	}, new(keyedBank).script("once.wire:b")...)
}
