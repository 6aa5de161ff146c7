package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// The row 'b' of a run that needs a worker is: version | from feature.ReadyStamps on, BE8 stamp.
// The stamp says when the run came to need one, or was last noted as lost. No step was under way then.

func PutReady(tx *core.Tx, r *Run) {
	row := append(make([]byte, 0, 9), Version)
	if tx.Feature() >= feature.ReadyStamps {
		row = binary.BigEndian.AppendUint64(row, uint64(tx.Stamp()))
	}
	tx.Put(NumberKey(KindReady, r.Number), row)
}

// Restamp is called when a run has lost its worker.
func Restamp(tx *core.Tx, r *Run) {
	if tx.Feature() >= feature.ReadyStamps && r.Is(FlagReady) {
		PutReady(tx, r)
	}
}

// RunRange are those of runs in [from, below).
type RunRange struct{ From, Below uint64 }

func (n *RunRange) IsEmpty() bool { return n.From >= n.Below }

func (n *RunRange) Include(number uint64) {
	if n.IsEmpty() {
		*n = RunRange{number, number}
	}
	n.From, n.Below = min(n.From, number), max(n.Below, number+1)
}

// TakeReady calls f for the first runs that need a worker, and takes them off the range. A row without a stamp has 0.
func (n *RunRange) TakeReady(v *core.View, most int, f func(r *Run, stamp int64)) error {
	it := v.Scan(Table, NumberKey(KindReady, n.From), NumberKey(KindReady, n.Below), false)
	defer it.Close()
	for ; it.Next(); most-- {
		n.From = LastNumber(it.Key())
		if most == 0 {
			return nil
		}
		var stamp int64
		if len(it.Value()) == 9 {
			stamp = int64(LastNumber(it.Value()))
		}
		r, err := ViewRun(v, n.From)
		if err != nil {
			return err
		}
		f(r, stamp)
	}
	n.From = n.Below
	return it.Err()
}
