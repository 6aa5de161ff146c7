package engine

import (
	"cmp"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// failingRow is a step whose last attempt has failed, and that is retried or blocks its run. Lists
// show it without reading the history. Its row is:
//
//	version | uvarint attempts | texts: name, error
type failingRow struct {
	Seq      uint64
	Name     string
	Attempts uint64
	Error    string
}

func putFailing(tx *core.Tx, r *run, f failingRow) {
	if tx.Feature() < feature.RetryNow || f.Seq == 0 {
		return
	}
	r.marks |= markFailing
	row := binary.AppendUvarint([]byte{rowVersion}, f.Attempts)
	tx.Put(pairKey(kindFailing, r.number, f.Seq), wire.AppendText(wire.AppendText(row, f.Name), f.Error))
}

// dropFailing deletes the row of a step that has ended, if it has one.
func dropFailing(tx *core.Tx, r *run, seq uint64) error {
	if !r.marked(markFailing) {
		return nil
	}
	tx.Delete(pairKey(kindFailing, r.number, seq))
	lo, hi := pairsOf(kindFailing, r.number)
	others, err := keysIn(tx, lo, hi, 1)
	if len(others) == 0 {
		r.marks &^= markFailing
	}
	return err
}

// failingKeys returns the keys of all failing steps of a run. Each has an event in the history.
func failingKeys(tx *core.Tx, r *run) ([][]byte, error) {
	if !r.marked(markFailing) {
		return nil, nil
	}
	lo, hi := pairsOf(kindFailing, r.number)
	return keysIn(tx, lo, hi, maxEvents)
}

// clearFailing deletes the rows of a run that ends.
func clearFailing(tx *core.Tx, r *run) error {
	keys, err := failingKeys(tx, r)
	for _, key := range keys {
		tx.Delete(key)
	}
	r.marks &^= markFailing
	return err
}

// firstFailing returns the failing step with the lowest number, zero if there is none.
func firstFailing(v *core.View, number uint64) (failingRow, error) {
	list, err := viewFailing(v, number, 1)
	if len(list) == 0 {
		return failingRow{}, err
	}
	return list[0], err
}

// viewFailing returns the first failing steps of a run.
func viewFailing(v *core.View, number uint64, limit int) (list []failingRow, _ error) {
	lo, hi := pairsOf(kindFailing, number)
	it := v.Scan(machineName, lo, hi, false)
	defer it.Close()
	for len(list) < limit && it.Next() {
		b := wire.ReadRow(it.Value())
		b.Version(rowVersion)
		list = append(list, failingRow{Seq: second(it.Key()), Attempts: b.Uvarint(), Name: string(b.Text()), Error: string(b.Text())})
		if err := b.Done(errRow, "failing step"); err != nil {
			return nil, err
		}
	}
	return list, it.Err()
}

// retryStepOp is an edri.v1.RetryStep.
type retryStepOp struct {
	target
	seq uint64 // 0: all
}

func decodeRetryStep(b []byte) (retryStepOp, error) {
	var o retryStepOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.field(&f):
		case f.Number == 3:
			f.SetUint64(&o.seq)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkRetryStep(o retryStepOp) error { return checkTarget(o.target) }

// retryStep executes retry_step: the timers of failing steps fire now. No other timer can be meant,
// since a sleep has no row of a failing step.
func (x *execution) retryStep(o retryStepOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil {
		return nil, err
	}
	keys, err := failingKeys(x.tx, r)
	if err != nil {
		return nil, err
	}
	fired := false
	for _, key := range keys {
		seq := second(key)
		if o.seq != 0 && seq != o.seq {
			continue
		}
		timer, err := x.tx.Get(pairKey(kindTimer, r.number, seq))
		if err != nil {
			return nil, err
		}
		if timer == nil {
			continue // its attempt is under way, or it blocks the run
		}
		if err := cmp.Or(x.timers.cancelTimer(timer), timerFired(x.tx, r, r.number, seq)); err != nil {
			return nil, err
		}
		fired = true
	}
	switch {
	case fired:
		return changed(r), nil
	case o.seq != 0:
		return nil, event.Errorf(event.CodeCheckFailed, "run %s has no step %d that waits for its next attempt", r.name(), o.seq)
	}
	return nil, event.Errorf(event.CodeCheckFailed, "run %s has no step that waits for its next attempt", r.name())
}
