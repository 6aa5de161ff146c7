package calls

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// AdoptRequest registers an unanswered request that was sent before the cluster reached feature.Calls, so that retries
// of the request share its answer.
func (t *Table) AdoptRequest(r *rows.Run, seq uint64, request event.Position) error {
	calls := t.caller()
	if calls == nil {
		return nil
	}
	hash, err := countedCall(t.tx, r, seq, ids.Hash{})
	if err != nil {
		return err
	}
	adopted, err := calls.AdoptIn(t.tx, request, hash)
	if adopted {
		c := runCall{first: request, sender: r.Number}
		t.tx.Put(rows.PairKey(rows.KindCall, r.Number, seq), c.row())
	}
	return err
}
