package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// No reserve in a history is large enough for a run's end: its code may have asked for any number of steps, and may have
// any number of compensations. So a full history refuses only new operations, and none of a run that was asked to end.
// The worker refuses new steps, except compensations, long before.

// checkHistoryRoom refuses a record that a run's history has no room for.
func checkHistoryRoom(tx *core.Tx, r *rows.Run, o *runop.Record) error {
	if r.Events < limits.MaxEvents {
		return nil
	}
	isEnding := r.Is(rows.FlagCanceling) || r.Marked(rows.MarkOverdue)
	if tx.Feature() >= feature.LongEndings && (isEnding || !asksForMore(o)) {
		return nil
	}
	return event.Errorf(event.CodeQuotaExceeded, "run %s has a history of %d events, the most there may be: let it continue as new", r.Name(), r.Events)
}

// asksForMore reports whether a record begins an operation other than a step.
func asksForMore(o *runop.Record) bool {
	switch o.Do {
	case runop.DoSetTimer:
		return string(o.Kind) != run.KindStepFailed
	case runop.DoSendRequest, runop.DoAwaitEvent, runop.DoStartChild, runop.DoSend, runop.DoSetAttributes:
		return true
	}
	return false
}
