package apply

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// The runs of a chain execute an update once, whichever of them it is sent to.
//
// An update may reach the code after it has continued as new, in the same call. The worker cannot
// leave that entry in the inbox, since it consumes entries without gaps. So it rejects the update
// as unhandled, and the machine defers it: the entry counts as read, but its row stays. The run's
// end treats it like an entry that was never read.
//
// A caller that has lost its answer sends the update again, perhaps to a later run. So a run that
// continues leaves a row 'U' for each update that it has answered, until it is forgotten.
// The repair of an ended run begins a new chain, whose runs find these rows through their row 'I'.

// defers reports whether a worker has rejected an update because the code accepts no more updates. The text of that
// error is part of the workers' protocol.
func defers(tx *core.Tx, reject []byte) bool {
	if len(reject) == 0 || tx.Feature() < feature.UpdatesAcrossRuns {
		return false
	}
	typ, message := jsonread.Member(reject, "type"), jsonread.Member(reject, "message")
	return typ.Kind == '"' && typ.Text() == workflows.ErrorUnhandled && message.Kind == '"' && message.Text() == history.Unanswered
}

// deferredUpdates returns the keys of a run's deferred updates, in their order.
func deferredUpdates(tx *core.Tx, r *rows.Run) ([][]byte, error) {
	if r.Mail == 0 || !r.Is(rows.FlagUpdated) {
		return nil, nil
	}
	return rows.KeysIn(tx, rows.PairKey(rows.KindEntry, r.Number, 0), rows.PairKey(rows.KindEntry, r.Number, r.Read+1), int(r.Mail))
}

// AnsweredKey returns the key of the row 'U', which names the run of a chain that has answered an update.
func AnsweredKey(chain uint64, id []byte) []byte {
	return append(rows.NumberKey(rows.KindAnswered, chain), id...)
}

// answeredBefore returns the number of the earlier run in r's chain that has answered an update, or 0 if no run has.
func answeredBefore(tx *core.Tx, r *rows.Run, id []byte) (uint64, error) {
	chain, err := updateChain(tx, r)
	if chain == r.Number || err != nil {
		return 0, err
	}
	return rows.ReadNumber(tx, AnsweredKey(chain, id))
}

// updateChain returns the run number under which the answered updates of r's chain are stored (rows 'U').
func updateChain(tx *core.Tx, r *rows.Run) (uint64, error) {
	if !r.Marked(rows.MarkOldChain) {
		return r.First, nil
	}
	return rows.ReadNumber(tx, rows.NumberKey(rows.KindOldChain, r.Number))
}

// passUpdateChain gives the run that continues or repairs r access to the answered updates of r's chain.
func passUpdateChain(tx *core.Tx, r, next *rows.Run) error {
	chain, err := updateChain(tx, r)
	if chain != r.Number && chain != next.First && err == nil {
		next.Marks |= rows.MarkOldChain
		tx.Put(rows.NumberKey(rows.KindOldChain, next.Number), binary.BigEndian.AppendUint64(nil, chain))
	}
	return err
}

// leaveAnswered lets the later runs of r's chain find updates that r has answered.
func leaveAnswered(tx *core.Tx, r *rows.Run, ids [][]byte) error {
	chain, err := updateChain(tx, r)
	if tx.Feature() < feature.UpdatesAcrossRuns || err != nil {
		return err
	}
	for _, id := range ids {
		tx.Put(AnsweredKey(chain, id), binary.BigEndian.AppendUint64(nil, r.Number))
	}
	return nil
}

// forgetAnswered deletes the row 'U' of an update if that row points to r.
func forgetAnswered(tx *core.Tx, r *rows.Run, id []byte) error {
	if r.Status != rows.StatusContinued {
		return nil
	}
	chain, err := updateChain(tx, r)
	if err != nil {
		return err
	}
	key := AnsweredKey(chain, id)
	number, err := rows.ReadNumber(tx, key)
	if number == r.Number {
		tx.Delete(key)
	}
	return err
}
