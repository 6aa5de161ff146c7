package apply

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// A chain is a run together with its successors. A run gets a successor if it continues as new, or is reset while it is
// running. In all runs of a chain, First is the number of the first run, and other state machines (see Ender) know the
// chain by this number. A row maps the number to the last run, because retention may have deleted all earlier runs.

// extendChain records that r is now the last run of its chain. A chain is a run together with the runs that replace it,
// for example by continue-as-new.
func extendChain(tx *core.Tx, r *rows.Run) {
	tx.Put(rows.NumberKey(rows.KindChain, r.First), binary.BigEndian.AppendUint64(nil, r.Number))
}

// endChain is called when r has ended without a successor. It deletes the link from r's first predecessor to r. It also
// records the end in x.ended, so that other state machines are notified.
func (x *execution) endChain(r *rows.Run) {
	if r.First != r.Number {
		x.tx.Delete(rows.NumberKey(rows.KindChain, r.First))
	}
	x.ended = append(x.ended, r.First)
}

// Chain takes the number of a chain's first run, and returns the chain's last run, or nil if that run is not stored. A
// chain is a run together with the runs that replace it, for example by continue-as-new.
func (x *execution) Chain(first uint64) (*rows.Run, error) {
	last, err := rows.ReadNumber(x.tx, rows.NumberKey(rows.KindChain, first))
	if err != nil {
		return nil, err
	}
	if last == 0 {
		last = first
	}
	r, err := x.runs.Run(last)
	// Older releases did not store which run is the last, so follow the Next fields to any later runs.
	for err == nil && r != nil && r.Next != 0 {
		r, err = x.runs.Run(r.Next)
	}
	return r, err
}
