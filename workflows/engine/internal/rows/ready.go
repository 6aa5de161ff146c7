package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// PutReady writes the row 'b', which says that a run needs a worker. The stored layout is: version | BE8 stamp (from
// feature.ReadyStamps on). The stamp says when the run began to need a worker, or last lost its worker. No step was
// running at that time.
func PutReady(tx *core.Tx, r *Run) {
	row := append(make([]byte, 0, 9), Version)
	if tx.Feature() >= feature.ReadyStamps {
		row = binary.BigEndian.AppendUint64(row, uint64(tx.Stamp()))
	}
	tx.Put(NumberKey(KindReady, r.Number), row)
}

// Restamp is called when a run has lost its worker. It stores the current stamp as the time since which the run needs a
// worker.
func Restamp(tx *core.Tx, r *Run) {
	if tx.Feature() >= feature.ReadyStamps && r.Is(FlagReady) {
		PutReady(tx, r)
	}
}

// RunRange is the range [From, Below) of run numbers.
type RunRange struct{ From, Below uint64 }

// IsEmpty reports whether the range contains no numbers.
func (n *RunRange) IsEmpty() bool { return n.From >= n.Below }

// Include widens the range so that it contains number.
func (n *RunRange) Include(number uint64) {
	if n.IsEmpty() {
		*n = RunRange{number, number}
	}
	n.From, n.Below = min(n.From, number), max(n.Below, number+1)
}

// TakeReady calls f for one batch of the runs in the range that need a worker, and removes that batch from the range.
// The second argument limits the batch size. f also gets the time since which the run has needed a worker, or 0 if that
// time is not stored.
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
