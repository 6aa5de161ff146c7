package apply

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// dismiss executes dismiss_run, by which a person marks a run's failure as dealt with. The history of an ended run
// takes no more events, so the person's name is stored in the run's Details.Note.
func (x *execution) dismiss(o runop.WithNote) ([]byte, error) {
	r, err := x.runs.find(o.Target)
	if err != nil {
		return nil, err
	}
	if !r.Status.IsFailure() && !r.LeftUnfinished() {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.Name(), r.Status)
	}
	marks := x.tx.Feature() >= feature.RepairRisks
	if r.Marked(rows.MarkDismissed) || r.Marked(rows.MarkResolved) && !marks {
		return changed(r), nil
	}
	if marks {
		r.Marks |= rows.MarkDismissed
	}
	r.Marks |= rows.MarkResolved
	if marks {
		r.Marks |= rows.MarkDismissed
	}
	r.Dirty = true
	if err := rows.Audit(x.tx, "dismissed", "run", r.Name()); err != nil {
		return nil, err
	}
	note := failures.DismissedBy + rows.PrincipalOf(x.tx)
	if len(o.Note) > 0 {
		note += ": " + string(o.Note)
	}
	return changed(r), setNote(x.tx, r, []byte(note))
}

// supersede decides what happens to the failure of an earlier run (last) when a new run takes its id. If the new run
// repeats the failed work (resolves), the failure is marked as resolved. Otherwise it stays in the list of failures
// that need attention.
func (cache *runCache) supersede(last uint64, resolves bool) error {
	if cache.tx.Feature() < feature.KeepFailures {
		return nil
	}
	r, err := cache.Run(last)
	if r == nil || err != nil {
		return err
	}
	if counts, err := failures.ErrorCounts(cache.tx.Get, r); !counts || err != nil {
		return err
	}
	r.Dirty = true
	r.Marks |= rows.MarkOutlives
	if resolves {
		r.Marks |= rows.MarkResolved
	}
	return nil
}

// forgetByRetention deletes an ended run. If nobody has dealt with the run's failure, it adds one to the workflow's
// count of deleted failures, so that the failure does not vanish unnoticed.
func (fg forgetter) forgetByRetention(r *rows.Run) error {
	if fg.expired != nil {
		row, err := fg.tx.Get(rows.NumberKey(rows.KindOutcome, r.Number))
		if err != nil {
			return err
		}
		outcome, err := rows.ParseOutcome(row)
		if err != nil {
			return err
		}
		fg.expired(r, outcome)
	}
	if fg.tx.Feature() < feature.KeepFailures {
		return fg.forget(r)
	}
	state, err := failures.EndedState(fg.tx.Get, r)
	if err != nil {
		return err
	}
	if state != "" {
		key := rows.NameKey(rows.KindForgotten, r.Type)
		runs, _, err := failures.ParseForgotten(fg.tx.Get(key))
		if err != nil {
			return err
		}
		fg.tx.Put(key, rows.Pair(runs+1, uint64(fg.tx.Stamp())))
	}
	return fg.forget(r)
}
