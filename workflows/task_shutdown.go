package workflows

import (
	"context"
	"errors"

	"github.com/edri-io/edri/internal/base/warnings"
)

// warnIfShutDown is called when a step returns a result. If a shutdown has interrupted the step, the result may cover
// only a part of the work. It still counts, because another attempt would repeat the work of a step that has finished.
func (t *task) warnIfShutDown() {
	if errors.Is(context.Cause(t.ctx), errShutdown) {
		t.r.h.cfg.reporter().Warn(warnings.StepResultAfterShutdown, "a step has returned a result after the worker's shutdown interrupted it, so it counts as complete; "+
			"a step that stops early must fail with the cancellation error", "run", t.r.run.ID, "step", t.step.name)
	}
}
