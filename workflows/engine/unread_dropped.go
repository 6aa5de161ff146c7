package engine

import (
	"bytes"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/unfinished"
	"github.com/edri-io/edri/workflows"
)

// watchFirstSignal gives the signal that starts a run a keptStart row without a start, so the signal is never passed on.
// The row's order is also the number of its list, which distinguishes it from the row of a plain signal.
// Code need not read a signal that only repeats the run's input, as the signal of a subscription does.
func watchFirstSignal(tx *core.Tx, r *run, o *startOp) {
	if o.kept != nil && !bytes.Equal(o.input, o.signal.input) && tx.Feature() >= feature.DroppedSignals {
		putKeptStart(tx, r, unreadCounts{}, o.signal.name, nil)
	}
}

// reportDroppedSignals adds the signals with pass_signal that no run will read to the unfinished work of an ending run.
func reportDroppedSignals(tx *core.Tx, r *run, end status) error {
	if end == statusFailed || tx.Feature() < feature.DroppedSignals { // a retry reads the signals
		return nil
	}
	count, err := countDroppedSignals(tx, r, end)
	if count == 0 || err != nil {
		return err
	}
	list, err := unfinishedOf(tx, r)
	if err != nil {
		return err
	}
	// A reset may have brought an earlier report of the same signals.
	list = slices.DeleteFunc(list, func(u workflows.Unfinished) bool { return u.Kind == unfinished.SignalDropped })
	putUnfinished(tx, r, append(list, workflows.Unfinished{Kind: unfinished.SignalDropped, Count: count}))
	return nil
}

func countDroppedSignals(tx *core.Tx, r *run, end status) (count uint64, _ error) {
	u, err := unreadOf(tx, r)
	if u.list == 0 || err != nil {
		return 0, err
	}
	lo, hi := pairsOf(kindKeptStart, u.list)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		hasStart := len(it.Value()) > 1
		startedRun := !hasStart && second(it.Key()) == u.list
		if startedRun || hasStart && end == statusTerminated {
			count++
		}
	}
	return count, it.Err()
}
