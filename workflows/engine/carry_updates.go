package engine

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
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

// unanswered is the message of an update that the run has ended without.
const unanswered = "the run ended before it had an answer"

// defers reports whether a worker's rejection of an update says that the code takes no more updates.
// The words are part of the workers' protocol.
func defers(tx *core.Tx, reject []byte) bool {
	if len(reject) == 0 || tx.Feature() < feature.UpdatesAcrossRuns {
		return false
	}
	typ, message := member(reject, "type"), member(reject, "message")
	return typ.kind == '"' && typ.text() == workflows.ErrorUnhandled && message.kind == '"' && message.text() == unanswered
}

// deferredUpdates returns the keys of a run's deferred updates, in their order.
func deferredUpdates(tx *core.Tx, r *run) ([][]byte, error) {
	if r.mail == 0 || !r.is(flagUpdated) {
		return nil, nil
	}
	return keysIn(tx, pairKey(kindEntry, r.number, 0), pairKey(kindEntry, r.number, r.read+1), int(r.mail))
}

func answeredKey(chain uint64, id []byte) []byte {
	return append(numberKey(kindAnswered, chain), id...)
}

// answeredBefore returns the number of the run that has answered an update, and was continued by r
// or by a run before r; 0: there is none.
func answeredBefore(tx *core.Tx, r *run, id []byte) (uint64, error) {
	chain, err := updateChain(tx, r)
	if chain == r.number || err != nil {
		return 0, err
	}
	return readNumber(tx, answeredKey(chain, id))
}

// updateChain returns the number under which the rows 'U' of r's chain stand.
func updateChain(tx *core.Tx, r *run) (uint64, error) {
	if !r.marked(markOldChain) {
		return r.first, nil
	}
	return readNumber(tx, numberKey(kindOldChain, r.number))
}

// passUpdateChain lets the run that continues or repairs r find the same rows 'U'.
func passUpdateChain(tx *core.Tx, r, next *run) error {
	chain, err := updateChain(tx, r)
	if chain != r.number && chain != next.first && err == nil {
		next.marks |= markOldChain
		tx.Put(numberKey(kindOldChain, next.number), binary.BigEndian.AppendUint64(nil, chain))
	}
	return err
}

// leaveAnswered lets the later runs of r's chain find updates that r has answered.
func leaveAnswered(tx *core.Tx, r *run, ids [][]byte) error {
	chain, err := updateChain(tx, r)
	if tx.Feature() < feature.UpdatesAcrossRuns || err != nil {
		return err
	}
	for _, id := range ids {
		tx.Put(answeredKey(chain, id), binary.BigEndian.AppendUint64(nil, r.number))
	}
	return nil
}

// forgetAnswered removes the row 'U' of an update, if r has left it.
func forgetAnswered(tx *core.Tx, r *run, id []byte) error {
	if r.status != statusContinued {
		return nil
	}
	chain, err := updateChain(tx, r)
	if err != nil {
		return err
	}
	key := answeredKey(chain, id)
	number, err := readNumber(tx, key)
	if number == r.number {
		tx.Delete(key)
	}
	return err
}
