package workflows_test

import (
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
	"github.com/edri-io/edri/workflows/internal/hooks"
)

// retryRepeating checks that the retry of a failed run needs the risk repeat, and then retries the run with that risk.
func (w *world) retryRepeating(id string) error {
	w.Helper()
	wantRefusal(w, w.Retry(id), "--accept repeat")
	h := hooks.Of(w.Cluster)
	plan, err := h.Engine.PlanRetry(w.Context(), h.Node.View, engine.Retry{Run: id, Accept: workflows.RiskRepeat})
	w.succeeds(err)
	op, err := plan.Op()
	w.succeeds(err)
	return h.Execute(w.Context(), ops.ResetRun, op)
}
