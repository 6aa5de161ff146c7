package workflows_test

import (
	"context"
	"slices"
	"testing"
	"testing/synctest"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

func TestAResetRecordsNoStartOfAResolvedStep(t *testing.T) {
	wire := workflows.NewStep("wire", func(ctx context.Context, _ int) (int, error) {
		<-ctx.Done()
		return 0, ctx.Err()
	}, workflows.StepOptions{Retry: workflows.Retry{Attempts: 1}})
	inWorld(t, func(w *world) {
		w.start("main", "r", 0)
		synctest.Wait()
		w.succeeds(w.CompleteStep(w.Context(), "r", "wire", 0, workflows.NewError("lost", "the bank has no such transfer", nil)))
		w.wait("r")
		resolved := slices.Index(w.kinds("r"), workflows.KindStepResolved) + 1
		_, err := w.Reset("r", event.Revision(resolved))
		w.succeeds(err)
		if got := w.wait("r").Status; got != workflows.Failed {
			t.Errorf("the run is %s", got)
		}
		if kinds := w.kinds("r"); slices.Contains(kinds[resolved:], workflows.KindStepStarted) {
			t.Errorf("history %q", kinds)
		}
	}, workflows.Define("main", 1, wire.Do))
}
