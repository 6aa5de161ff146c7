package failures

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// passByKind is PassUnfinished for the entries from before feature.UnfinishedStays.
//
// After a reset, the compensations that r still owes stay in r's list. For example, the new run may charge a card
// again, and its compensations would undo only the new charge. The open calls stay too, because they may take effect
// although the new run never makes them.
func passByKind(tx *core.Tx, r, next *rows.Run, retry bool) error {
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
