package failures

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// fieldUnfinished names the index of ended runs that have left work undone, such as a compensation. Runs that have
// failed or timed out are not in this index.
const fieldUnfinished = ".unfinished"

// UnfinishedOf returns the stored list of work that a run has left undone, such as compensations.
func UnfinishedOf(tx *core.Tx, r *rows.Run) (rows.UnfinishedWork, error) {
	if !r.Marked(rows.MarkUnfinished) {
		return nil, nil
	}
	return rows.ParseUnfinished(tx.Get(rows.NumberKey(rows.KindUnfinished, r.Number)))
}

// PutUnfinished stores the list of work that a run has left undone, such as compensations. For an ended run the list
// may only shrink, because this function does not add the run to the index of such runs.
func PutUnfinished(tx *core.Tx, r *rows.Run, list rows.UnfinishedWork) {
	if len(list) == 0 {
		DropUnfinished(tx, r)
		return
	}
	row := binary.AppendUvarint([]byte{rows.Version}, uint64(len(list)))
	for _, u := range list {
		row = binary.AppendUvarint(wire.AppendText(wire.AppendText(row, u.Kind), u.Name), u.Count)
	}
	r.Marks |= rows.MarkUnfinished
	tx.Put(rows.NumberKey(rows.KindUnfinished, r.Number), row)
}

// DropUnfinished deletes the list of work that a run has left undone, and removes the run from the index of such runs.
func DropUnfinished(tx *core.Tx, r *rows.Run) {
	if key := UnfinishedIndex(r); key != nil {
		tx.Delete(key)
	}
	if r.Marked(rows.MarkUnfinished) {
		r.Marks &^= rows.MarkUnfinished
		tx.Delete(rows.NumberKey(rows.KindUnfinished, r.Number))
	}
}

// UnfinishedIndex returns r's key in the index of ended runs that have left work undone, or nil if r is not in that
// index.
func UnfinishedIndex(r *rows.Run) []byte {
	if !r.LeftUnfinished() || r.Status.IsFailure() {
		return nil
	}
	return rows.IndexKey(fieldUnfinished, true, r.Number)
}

// TakeUnfinished stores which work, such as compensations, a run would leave undone if it ended now. The worker reports
// that list with the run's progress.
func TakeUnfinished(tx *core.Tx, r *rows.Run, o *runop.Advance) error {
	if o.Block != nil && len(o.Records) == 0 {
		return nil // The report is unreliable: it follows a refused commit or an incomplete replay.
	}
	before, err := UnfinishedOf(tx, r)
	list := slices.Concat(before.Only(unfinished.CauseCompensated), keepInherited(r, before, o.Unfinished), o.Unfinished)
	if err == nil && !slices.Equal(list, before) {
		PutUnfinished(tx, r, list)
	}
	return err
}

// PassUnfinished decides which run has r's unfinished work after a retry or reset has replaced r.
//
// The new run replays all the calls of r if the operation is a retry, or a reset that discards only compensations. Its
// worker then reports the same work until it is done, so the list moves. After any other reset, nobody can tell which
// items the new run settles: its refund may undo only its own charge. So the list stays with r.
func PassUnfinished(tx *core.Tx, r, next *rows.Run, o *runop.Reset) error {
	if tx.Feature() < feature.UnfinishedStays {
		return passByKind(tx, r, next, o.Retry != nil)
	}
	moves := o.Retry != nil || o.Decisions != nil && o.Decisions.OnlyCompensations
	next.Marks &^= rows.MarkUnfinished | rows.MarkOutlives | rows.MarkExpected | rows.MarkCompensated
	if !moves {
		next.Marks &^= rows.MarkRepeatsUnread
		return nil
	}
	list, err := UnfinishedOf(tx, r)
	DropUnfinished(tx, r)
	PutUnfinished(tx, next, list)
	return err
}
