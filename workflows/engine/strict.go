package engine

import (
	"errors"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// A worker may send the end of a run although another signal has been acknowledged meanwhile. By
// rules 2 such an advance is strict: the cluster refuses it, and the worker calls the code again.
// Until then the leader holds new signals of the run back. So a steady flow of signals cannot keep
// the run from its end.

// refuseUnseen refuses a strict advance where something has come that the code must see before, and any
// that has the result of a step to which a person has given another one.
func refuseUnseen(tx *core.Tx, r *run, o *advanceOp) error {
	next := o.firstUnconsumed(r)
	if next > r.last || !o.strict && !r.marked(markRepaired) {
		return nil
	}
	_, hi := pairsOf(kindEntry, r.number)
	it := tx.Scan(pairKey(kindEntry, r.number, next), hi, false)
	defer it.Close()
	for it.Next() {
		e, err := parseEntry(it.Value())
		if err != nil {
			return err
		}
		switch kind := string(e.kind); {
		case kind == workflows.KindStepResolved && !o.strict && hasResultOf(o, e.data):
			// Workers send such an advance again, which those of earlier versions do until the
			// leader has taken the run from them.
			return event.Errorf(event.CodeOverloaded, "run %s has another result of step %s, which its code has not seen", r.name(), member(e.data, "name").text())
		case !o.strict:
		case kind == workflows.KindSignal, kind == workflows.KindUpdate, kind == workflows.KindCancelRequested, kind == workflows.KindStepResolved:
			return event.Errorf(event.CodeCheckFailed, "run %s has a %s that its code has not seen", r.name(), kind)
		}
	}
	return it.Err()
}

// hasResultOf reports whether an advance has a worker's result of the step that an entry resolves.
func hasResultOf(o *advanceOp, resolved []byte) bool {
	seq, name := numberOf(resolved, "seq"), member(resolved, "name").text()
	for i := range o.records {
		r := &o.records[i]
		if kind := string(r.kind); kind != workflows.KindStepCompleted && kind != workflows.KindStepFailed {
			continue
		}
		if seq != 0 && numberOf(r.data, "seq") == seq || seq == 0 && member(r.data, "name").text() == name {
			return true
		}
	}
	return false
}

// IsLooking reports whether an operation was held back for a moment: it is to be sent again.
func IsLooking(err error) bool {
	if err == nil {
		return false // before refused is allocated
	}
	refused := (*event.Error)(nil)
	if !errors.As(err, &refused) {
		return false
	}
	if len(refused.Violations) == 1 {
		refused = refused.Violations[0].Err
	}
	return refused.Code == event.CodeOverloaded && strings.HasPrefix(refused.Stream, workflows.HistoryStream(""))
}
