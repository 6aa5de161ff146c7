package workflows_test

import (
	"slices"
	"testing"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/workflowstest"
)

func TestASignalThatOnlyALoserReceivesIsUnfinishedWork(t *testing.T) {
	flow := workflows.Define("remind", 1, func(ctx workflows.Context, reads bool) (string, error) {
		approval := workflows.Go(ctx, workflows.Signals[string](ctx, "approved").Receive)
		_, _ = workflows.First(ctx, approval, workflows.After(ctx, time.Second))
		_ = workflows.Sleep(ctx, time.Minute)
		if reads {
			return approval.Get(ctx)
		}
		return "", nil
	})
	inWorld(t, func(w *world) {
		var last []workflows.Unfinished
		w.OnAdvance(func(a *run.Advance) workflowstest.Fate {
			last = a.Unfinished
			return workflowstest.Fate{}
		})
		for id, want := range map[string][]workflows.Unfinished{"reads": nil, "ignores": {{Kind: "signal_lost_in_race", Name: "approved", Count: 1}}} {
			w.start("remind", id, id == "reads")
			time.Sleep(2 * time.Second)
			w.succeeds(w.Signal(id, "approved", "yes"))
			w.wait(id)
			if !slices.Equal(last, want) {
				w.Errorf("the run %s reports %v, want %v", id, last, want)
			}
		}
	}, flow)
}
