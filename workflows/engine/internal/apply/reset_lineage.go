package apply

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// lineageAfterRepair returns the Lineage for the new run that retries or resets r. A Lineage lists the discarded parts
// of the history. The reset event must be the last event in the new run's history.
func lineageAfterRepair(tx *core.Tx, l rows.Lineage, r, next *rows.Run, o *runop.Reset) rows.Lineage {
	l.Original, l.Undone = cmp.Or(l.Original, r.First), slices.Clip(l.Undone)
	kept, reset := event.Revision(o.Revision), next.History[len(next.History)-1].To
	// A retry cuts off the end of the history, but may pass step results from that part to the new run.
	passed := passedResults(o)
	if len(passed) > 0 && tx.Feature() < feature.DiscardedOutput {
		kept, passed = r.History[len(r.History)-1].To, nil
	}
	for _, stays := range append(passed, reset) {
		stays = min(stays, reset)
		if kept+1 < stays {
			l.Undone = append(l.Undone, run.Range{From: kept + 1, To: stays - 1})
		}
		kept = max(kept, stays)
	}
	return l
}

// passedResults returns the revisions of the step results that a retry passes to the new run, in ascending order. A
// result that a person has given has the revision 0.
func passedResults(o *runop.Reset) (revisions []event.Revision) {
	if o.Retry == nil {
		return nil
	}
	for _, e := range o.Retry.Entries {
		if string(e.Kind) == run.KindStepResolved {
			revisions = append(revisions, event.Revision(jsonread.NumberOf(e.Data, "revision")))
		}
	}
	slices.Sort(revisions)
	return revisions
}
