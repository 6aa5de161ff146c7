package apply

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// An update is executed only once in a chain of runs, whichever run receives it. A chain is a run together with the
// runs that replace it, for example by continue-as-new.
//
// An update may reach the workflow's code just after the code has decided to continue as new. The worker cannot skip
// the update, because it must consume a run's inputs in order. So the worker rejects the update as unhandled, and the
// state machine defers it: the update counts as read, but its row stays. When the run ends, the update is treated as if
// it had never been read. The state machine recognizes the rejection by its type and message instead of a new field, so
// that older workers need no change, and no worker needs to know the cluster's feature level.
//
// A caller that has lost its answer sends the update again, perhaps to a later run. So a run that continues as new
// leaves a row 'U' for each update that it has answered. These rows stay until the run is deleted. The retry or reset
// of an ended run begins a new chain, whose runs find these rows through their row 'I'.
//
// An update whose handler still waits at the run's end fails with edri.unhandled, which the code can avoid with
// DrainUpdates. If the next run executed the handler again, its steps would count twice. If the end waited for the
// handler, the handler's changes would be lost, because the function has already computed the next input.

// defers reports whether a worker has rejected an update because the code accepts no more updates. The text of that
// error is part of the workers' protocol.
func defers(tx *core.Tx, reject []byte) bool {
	if len(reject) == 0 || tx.Feature() < feature.UpdatesAcrossRuns {
		return false
	}
	typ, message := jsonread.Member(reject, "type"), jsonread.Member(reject, "message")
	return typ.Kind == '"' && typ.Text() == run.ErrorUnhandled && message.Kind == '"' && message.Text() == history.Unanswered
}

// deferredUpdates returns the row keys of the updates that came after the run's code had stopped accepting updates.
// These updates wait for the next run. The keys are in the order of arrival.
func deferredUpdates(tx *core.Tx, r *rows.Run) ([][]byte, error) {
	if r.Mail == 0 || !r.Is(rows.FlagUpdated) {
		return nil, nil
	}
	return rows.KeysIn(tx, rows.PairKey(rows.KindEntry, r.Number, 0), rows.PairKey(rows.KindEntry, r.Number, r.Read+1), int(r.Mail))
}

// offerDeferredUpdates makes a run's deferred updates pending again, if the run has made progress and now only waits. Its
// code may have gone on after DrainUpdates. Otherwise the worker defers the updates again, which is no progress.
func offerDeferredUpdates(tx *core.Tx, r *rows.Run, o *runop.Advance) error {
	isProgress := func(record runop.Record) bool {
		return len(record.Reject) == 0 && string(record.Kind) != run.KindCalled
	}
	waits := r.Status == rows.StatusRunning && !o.Busy && o.Block == nil && len(o.Carry) == 0
	if !waits || tx.Feature() < feature.UpdatesAfterDrain || !slices.ContainsFunc(o.Records, isProgress) {
		return nil
	}
	keys, err := deferredUpdates(tx, r)
	if err != nil {
		return err
	}
	for _, key := range keys {
		e, err := rows.ReadEntry(tx, key)
		if err != nil {
			return err
		}
		rows.Enter(tx, r, e)
		tx.Delete(key)
	}
	return nil
}

// AnsweredKey returns the key of the row that says which run of a chain has answered an update (row 'U'). A chain is a
// run together with the runs that replace it, for example by continue-as-new.
func AnsweredKey(chain uint64, id []byte) []byte {
	return append(rows.NumberKey(rows.KindAnswered, chain), id...)
}

// answeredBefore returns the number of the predecessor of r that has already answered an update, or 0 if there is none.
func answeredBefore(tx *core.Tx, r *rows.Run, id []byte) (uint64, error) {
	chain, err := updateChain(tx, r)
	if chain == r.Number || err != nil {
		return 0, err
	}
	return rows.ReadNumber(tx, AnsweredKey(chain, id))
}

// updateChain returns the run number under which the answered updates of r's predecessors are listed (rows 'U'). That
// list is used to recognize repeated updates.
func updateChain(tx *core.Tx, r *rows.Run) (uint64, error) {
	if !r.Marked(rows.MarkOldChain) {
		return r.First, nil
	}
	return rows.ReadNumber(tx, rows.NumberKey(rows.KindOldChain, r.Number))
}

// passUpdateChain lets the run that continues, retries or resets r find the updates that r's predecessors have
// answered. A repeated update is then not executed again.
func passUpdateChain(tx *core.Tx, r, next *rows.Run) error {
	chain, err := updateChain(tx, r)
	if chain != r.Number && chain != next.First && err == nil {
		next.Marks |= rows.MarkOldChain
		tx.Put(rows.NumberKey(rows.KindOldChain, next.Number), binary.BigEndian.AppendUint64(nil, chain))
	}
	return err
}

// leaveAnswered stores the ids of the updates that r has answered, so that r's successors recognize repeats of these
// updates.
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

// forgetAnswered deletes the row that says which run has answered an update (row 'U'), if that row names r.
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
