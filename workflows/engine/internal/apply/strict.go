package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A run must not end without seeing a signal that the cluster has just acknowledged. So from version 2 of the replay
// algorithm on, a worker marks the commit that ends a run as strict. The cluster refuses a strict commit if a signal is
// pending, and the worker then calls the workflow's code again with the signal.
//
// Meanwhile the leader holds back new signals for the run, so that a steady flow of signals cannot keep it from ending.

// refuseUnseen refuses a worker's commit if the run's code must first see a pending input, such as a signal. The worker
// asks for this check with o.Strict.
//
// Even without o.Strict, it refuses the result of a step that a person has completed in the meantime.
func refuseUnseen(tx *core.Tx, r *rows.Run, o *runop.Advance) error {
	next := o.FirstUnconsumed(r)
	seesHeld := r.Marked(rows.MarkHolding) && o.Strict
	if next > r.Last && !seesHeld || !o.Strict && !r.Marked(rows.MarkRepaired) {
		return nil
	}
	hi, afterHeld := rows.HeldKeys(r.Number)
	if seesHeld {
		hi = afterHeld
	}
	it := tx.Scan(rows.PairKey(rows.KindEntry, r.Number, next), hi, false)
	defer it.Close()
	for it.Next() {
		e, err := rows.ParseEntry(it.Value())
		if err != nil {
			return err
		}
		switch kind := string(e.Kind); {
		case kind == run.KindStepResolved && !o.Strict && hasResultOf(o, e.Data):
			// This error code makes the worker send its commit again. Older workers keep doing so until the leader
			// takes the run from them.
			return event.Errorf(event.CodeOverloaded, "run %s has another result of step %s, which its code has not seen", r.Name(), jsonread.Member(e.Data, "name").Text())
		case !o.Strict:
		case kind == run.KindSignal, kind == run.KindUpdate, kind == run.KindCancelRequested, kind == run.KindStepResolved:
			noteUnseen(tx, r)
			return event.Errorf(event.CodeCheckFailed, "run %s has a %s that its code has not seen", r.Name(), kind)
		}
	}
	return it.Err()
}

// noteUnseen asks the leader to release the held inputs of a run that must see its inputs before its end or a step's result.
func noteUnseen(tx *core.Tx, r *rows.Run) {
	if r.Marked(rows.MarkHolding) {
		tx.NoteRefusal(note.Unseen{Number: r.Number})
	}
}

// hasResultOf reports whether the worker's commit has a result for a step that a person has completed by hand. The
// second argument is the JSON that describes the person's result.
func hasResultOf(o *runop.Advance, resolved []byte) bool {
	seq, name := jsonread.NumberOf(resolved, "seq"), jsonread.Member(resolved, "name").Text()
	for i := range o.Records {
		r := &o.Records[i]
		if kind := string(r.Kind); kind != run.KindStepCompleted && kind != run.KindStepFailed {
			continue
		}
		if seq != 0 && jsonread.NumberOf(r.Data, "seq") == seq || seq == 0 && jsonread.Member(r.Data, "name").Text() == name {
			return true
		}
	}
	return false
}
