package failures

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/internal/unfinished"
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

// PassUnfinished moves r's list of unfinished work to the run that retries or resets r. This keeps the list even if the
// new run is terminated before its worker reports one.
//
// After a reset, the compensations that r still owes stay in r's list. For example, the new run may charge a card
// again, and its compensations would undo only the new charge. The open calls stay too, because they may take effect
// although the new run never makes them.
func PassUnfinished(tx *core.Tx, r, next *rows.Run, retry bool) error {
	list, err := UnfinishedOf(tx, r)
	hadEnded := next.First == next.Number
	keepsDebts := hadEnded || next.Events == 1 || len(list.Only(unfinished.Compensating)) > 0
	var stays, moves rows.UnfinishedWork
	for _, u := range list {
		switch {
		case retry:
			moves = append(moves, u)
		case isUnreadFailure(u) && hadEnded && passesUnreadFailure(r):
			stays = append(stays, u) // until PassUnreadFailure moves it
		case u.Kind == unfinished.CallOpen && !hadEnded:
			u.Kind = unfinished.CallInterrupted
			stays = append(stays, u)
		case u.Kind == unfinished.CompensationFailed, u.Kind == unfinished.CallDropped, u.Kind == unfinished.CallInterrupted,
			u.Kind == unfinished.CallOpen, u.Kind == unfinished.CompensationOwed && keepsDebts:
			stays = append(stays, u)
		case u.Kind != unfinished.CauseCompensated || next.Events > 1:
			// Pass on the warning about reused effect ids (CauseCompensated) too. Only a reset to the run's start drops
			// it, because all work then gets new effect ids.
			moves = append(moves, u)
		}
	}
	if r.Marked(rows.MarkDismissed) {
		next.Marks &^= rows.MarkRepeatsUnread
	}
	next.Marks &^= rows.MarkUnfinished | rows.MarkOutlives | rows.MarkExpected | rows.MarkCompensated
	PutUnfinished(tx, r, stays)
	PutUnfinished(tx, next, moves)
	if err != nil {
		return err
	}
	return PassUnreadFailure(tx, r, next)
}
