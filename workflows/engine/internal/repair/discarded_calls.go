package repair

import (
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// noteDiscardedCalls tells a reset whether it discards no call except compensations. The run's unfinished work then moves
// to the new run; see failures.PassUnfinished. A call counts as discarded unless it has ended before the cut.
func noteDiscardedCalls(v *core.View, r *rows.Run, o *runop.Reset, open *openWork) error {
	if v.Feature < feature.UnfinishedStays {
		return nil
	}
	// The compensations have the highest numbers, because no other code runs after they have begun.
	firstCompensation, firstDiscarded := uint64(math.MaxUint64), uint64(math.MaxUint64)
	for _, work := range open.open() {
		if work.takesEffect() {
			firstDiscarded = min(firstDiscarded, work.seq)
		}
	}
	err := history.EachEvent(v, r, func(_ event.Revision, e *event.Event) error {
		if isCompensation(e) {
			firstCompensation = min(firstCompensation, jsonread.NumberOf(e.Data, "seq"))
		}
		for call := range ids.CallsOf(e) {
			if open.ops[call.Seq] == nil { // a step under way has only its id in the history
				firstDiscarded = min(firstDiscarded, call.Seq)
			}
		}
		return nil
	})
	o.Decisions.OnlyCompensations = firstDiscarded >= firstCompensation
	return err
}
