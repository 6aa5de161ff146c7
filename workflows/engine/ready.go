package engine

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// The row 'b' of a run that needs a worker is: version | from feature.ReadyStamps on, BE8 stamp.
// The stamp says when the run came to need one, or was last noted as lost. No step was under way then.

func putReady(tx *core.Tx, r *run) {
	row := append(make([]byte, 0, 9), rowVersion)
	if tx.Feature() >= feature.ReadyStamps {
		row = binary.BigEndian.AppendUint64(row, uint64(tx.Stamp()))
	}
	tx.Put(numberKey(kindReady, r.number), row)
}

// restamp is called when a run has lost its worker.
func restamp(tx *core.Tx, r *run) {
	if tx.Feature() >= feature.ReadyStamps && r.is(flagReady) {
		putReady(tx, r)
	}
}

// numbers are those of runs in [from, below).
type numbers struct{ from, below uint64 }

func (n *numbers) isEmpty() bool { return n.from >= n.below }

func (n *numbers) include(number uint64) {
	if n.isEmpty() {
		*n = numbers{number, number}
	}
	n.from, n.below = min(n.from, number), max(n.below, number+1)
}

// takeReady calls f for the first runs that need a worker, and takes them off the range. A row without a stamp has 0.
func (n *numbers) takeReady(v *core.View, most int, f func(r *run, stamp int64)) error {
	it := v.Scan(machineName, numberKey(kindReady, n.from), numberKey(kindReady, n.below), false)
	defer it.Close()
	for ; it.Next(); most-- {
		n.from = second(it.Key())
		if most == 0 {
			return nil
		}
		var stamp int64
		if len(it.Value()) == 9 {
			stamp = int64(second(it.Value()))
		}
		r, err := viewRun(v, n.from)
		if err != nil {
			return err
		}
		f(r, stamp)
	}
	n.from = n.below
	return it.Err()
}

// demand says which worker a run needs. It is zero if the run needs none.
type demand struct {
	ready, paused, unbegun bool
	version, rules         uint32
}

func (r *run) demand() demand {
	if !r.is(flagReady) {
		return demand{}
	}
	return demand{ready: true, paused: r.is(flagPaused), unbegun: r.unbegun(), version: r.version, rules: r.needs()}
}
