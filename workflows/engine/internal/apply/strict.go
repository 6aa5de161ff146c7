package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A worker may send the end of a run although another signal has been acknowledged meanwhile. By
// rules 2 such an advance is strict: the cluster refuses it, and the worker calls the code again.
// Until then the leader holds new signals of the run back. So a steady flow of signals cannot keep
// the run from its end.

// refuseUnseen refuses a strict advance where something has come that the code must see before, and any
// that has the result of a step to which a person has given another one.
func refuseUnseen(tx *core.Tx, r *rows.Run, o *runop.Advance) error {
	next := o.FirstUnconsumed(r)
	if next > r.Last || !o.Strict && !r.Marked(rows.MarkRepaired) {
		return nil
	}
	_, hi := rows.PairsOf(rows.KindEntry, r.Number)
	it := tx.Scan(rows.PairKey(rows.KindEntry, r.Number, next), hi, false)
	defer it.Close()
	for it.Next() {
		e, err := rows.ParseEntry(it.Value())
		if err != nil {
			return err
		}
		switch kind := string(e.Kind); {
		case kind == workflows.KindStepResolved && !o.Strict && hasResultOf(o, e.Data):
			// Workers send such an advance again, which those of earlier versions do until the
			// leader has taken the run from them.
			return event.Errorf(event.CodeOverloaded, "run %s has another result of step %s, which its code has not seen", r.Name(), jsonread.Member(e.Data, "name").Text())
		case !o.Strict:
		case kind == workflows.KindSignal, kind == workflows.KindUpdate, kind == workflows.KindCancelRequested, kind == workflows.KindStepResolved:
			return event.Errorf(event.CodeCheckFailed, "run %s has a %s that its code has not seen", r.Name(), kind)
		}
	}
	return it.Err()
}

// hasResultOf reports whether an advance has a worker's result of the step that an entry resolves.
func hasResultOf(o *runop.Advance, resolved []byte) bool {
	seq, name := jsonread.NumberOf(resolved, "seq"), jsonread.Member(resolved, "name").Text()
	for i := range o.Records {
		r := &o.Records[i]
		if kind := string(r.Kind); kind != workflows.KindStepCompleted && kind != workflows.KindStepFailed {
			continue
		}
		if seq != 0 && jsonread.NumberOf(r.Data, "seq") == seq || seq == 0 && jsonread.Member(r.Data, "name").Text() == name {
			return true
		}
	}
	return false
}
