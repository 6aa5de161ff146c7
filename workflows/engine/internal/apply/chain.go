package apply

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A chain is a run with those that go on in its place, by a continuation or a reset while
// it ran. All have its number as first. Who knows a chain by that (Ender) finds the last of
// it by a row, since the runs between may be forgotten: the first too.

// extendChain makes a run the last of the chain that it is in.
func extendChain(tx *core.Tx, r *rows.Run) {
	tx.Put(rows.NumberKey(rows.KindChain, r.First), binary.BigEndian.AppendUint64(nil, r.Number))
}

// endChain is called when the last run of a chain has ended.
func (x *execution) endChain(r *rows.Run) {
	if r.First != r.Number {
		x.tx.Delete(rows.NumberKey(rows.KindChain, r.First))
	}
	x.ended = append(x.ended, r.First)
}

// Chain returns the last run of a chain, nil if it is not known.
func (x *execution) Chain(first uint64) (*rows.Run, error) {
	last, err := rows.ReadNumber(x.tx, rows.NumberKey(rows.KindChain, first))
	if err != nil {
		return nil, err
	}
	if last == 0 {
		last = first
	}
	r, err := x.Run(last)
	// Versions that wrote no such row may have gone on from there.
	for err == nil && r != nil && r.Next != 0 {
		r, err = x.Run(r.Next)
	}
	return r, err
}
