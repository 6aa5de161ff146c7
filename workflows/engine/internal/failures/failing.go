package failures

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// FailingStep is a step whose last attempt has failed, and that is retried or has paused its run. Lists of runs show
// the step without reading the history. The stored layout is:
//
//	version | uvarint attempts | texts: name, error
type FailingStep struct {
	Seq      uint64
	Name     string
	Attempts uint64
	Error    string
}

// PutFailing stores the last failure of a step that is retried or has paused its run.
func PutFailing(tx *core.Tx, r *rows.Run, f FailingStep) {
	if tx.Feature() < feature.RetryNow || f.Seq == 0 {
		return
	}
	r.Marks |= rows.MarkFailing
	row := binary.AppendUvarint([]byte{rows.Version}, f.Attempts)
	tx.Put(rows.PairKey(rows.KindFailing, r.Number, f.Seq), wire.AppendText(wire.AppendText(row, f.Name), f.Error))
}

// DropFailing deletes the row of a step that has ended, if it has one.
func DropFailing(tx *core.Tx, r *rows.Run, seq uint64) error {
	if !r.Marked(rows.MarkFailing) {
		return nil
	}
	tx.Delete(rows.PairKey(rows.KindFailing, r.Number, seq))
	lo, hi := rows.PairsOf(rows.KindFailing, r.Number)
	others, err := rows.KeysIn(tx, lo, hi, 1)
	if len(others) == 0 {
		r.Marks &^= rows.MarkFailing
	}
	return err
}

// FailingKeys returns the row keys of all failing steps of a run. Each step has an event in the history, so
// limits.MaxEvents bounds their number.
func FailingKeys(tx *core.Tx, r *rows.Run) ([][]byte, error) {
	if !r.Marked(rows.MarkFailing) {
		return nil, nil
	}
	lo, hi := rows.PairsOf(rows.KindFailing, r.Number)
	return rows.KeysIn(tx, lo, hi, limits.MaxEvents)
}

// ClearFailing deletes the rows of all failing steps when their run ends.
func ClearFailing(tx *core.Tx, r *rows.Run) error {
	keys, err := FailingKeys(tx, r)
	for _, key := range keys {
		tx.Delete(key)
	}
	r.Marks &^= rows.MarkFailing
	return err
}

// FirstFailing returns the failing step with the lowest number, zero if there is none.
func FirstFailing(v *core.View, number uint64) (FailingStep, error) {
	list, err := ViewFailing(v, number, 1)
	if len(list) == 0 {
		return FailingStep{}, err
	}
	return list[0], err
}

// ViewFailing returns the first failing steps of a run.
func ViewFailing(v *core.View, number uint64, limit int) (list []FailingStep, _ error) {
	lo, hi := rows.PairsOf(rows.KindFailing, number)
	it := v.Scan(rows.Table, lo, hi, false)
	defer it.Close()
	for len(list) < limit && it.Next() {
		b := wire.ReadRow(it.Value())
		b.Version(rows.Version)
		list = append(list, FailingStep{Seq: rows.LastNumber(it.Key()), Attempts: b.Uvarint(), Name: string(b.Text()), Error: string(b.Text())})
		if err := b.Done(rows.ErrCorrupt, "failing step"); err != nil {
			return nil, err
		}
	}
	return list, it.Err()
}
