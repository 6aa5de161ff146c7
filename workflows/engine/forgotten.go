package engine

import (
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// Retention also forgets unresolved runs, because a known run pins the journal. One row for each workflow counts
// them. It has no ids or texts, so an erasure need not reach it.

// forgetByRetention forgets a run, and counts it if it is unresolved.
func (x *execution) forgetByRetention(r *run) error {
	if x.tx.Feature() < feature.KeepFailures {
		return x.forget(r)
	}
	state, err := endedState(x.tx.Get, r)
	if err != nil {
		return err
	}
	if state != "" {
		key := nameKey(kindForgotten, r.typ)
		runs, _, err := parseForgotten(x.tx.Get(key))
		if err != nil {
			return err
		}
		x.tx.Put(key, pair(runs+1, uint64(x.tx.Stamp())))
	}
	return x.forget(r)
}

// parseForgotten takes the results of a Get.
func parseForgotten(row []byte, err error) (runs, stamp uint64, _ error) {
	if row == nil || err != nil {
		return 0, 0, err
	}
	return parsePair(row, "count of forgotten failures")
}

// dismissForgottenOp is an edri.v1.DismissForgottenFailures.
type dismissForgottenOp struct {
	typ  []byte
	runs uint64
}

func decodeDismissForgotten(b []byte) (o dismissForgottenOp, _ error) {
	f := wire.Walk(b)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&o.typ)
		case 2:
			f.SetUint64(&o.runs)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkDismissForgotten(o dismissForgottenOp) error {
	if o.runs == 0 {
		return invalid("runs: must be at least 1; give the count that 'edri workflow failures' prints")
	}
	return checkType(o.typ)
}

// dismissForgotten executes dismiss_forgotten_failures. It refuses more than the count: another person was
// faster then, and the remaining failures are new.
func dismissForgotten(tx *core.Tx, o dismissForgottenOp) ([]byte, error) {
	key := nameKey(kindForgotten, o.typ)
	runs, stamp, err := parseForgotten(tx.Get(key))
	switch {
	case err != nil:
	case runs < o.runs:
		err = event.Errorf(event.CodeCheckFailed, "the count of forgotten failures of workflow %s is %d, and not %d: look at it again", o.typ, runs, o.runs)
	case runs == o.runs:
		tx.Delete(key)
	default:
		tx.Put(key, pair(runs-o.runs, stamp))
	}
	return nil, err
}

// listForgotten returns the counts of the workflows that shows accepts.
func listForgotten(v *core.View, shows func(workflow string) bool) (list []workflows.ForgottenFailures, _ error) {
	it := v.Scan(machineName, []byte{kindForgotten}, []byte{kindForgotten + 1}, false)
	defer it.Close()
	for it.Next() {
		runs, stamp, err := parseForgotten(it.Value(), nil)
		if err != nil {
			return nil, err
		}
		if workflow := string(it.Key()[1:]); shows(workflow) {
			list = append(list, workflows.ForgottenFailures{Workflow: workflow, Runs: runs, Last: time.Unix(0, int64(stamp))})
		}
	}
	return list, it.Err()
}
