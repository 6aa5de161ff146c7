package unread

import (
	"bytes"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// WatchFirstSignal tracks the signal that starts a run, so that ReportDroppedSignals can report it if the code never
// reads it.
//
// It writes a KeptStart row without a start operation, so the signal never passes to another run. Plain signals get
// such rows too, but only this row has a key that ends with the number Counts.List.
//
// A signal that only repeats the run's input, as the signal of a subscription does, is not tracked.
func WatchFirstSignal(tx *core.Tx, r *rows.Run, o *runop.Start) {
	if IsTracked(tx, o) && !bytes.Equal(o.Input, o.Signal.Input) && tx.Feature() >= feature.DroppedSignals {
		putKeptStart(tx, r, Counts{}, o.Signal.Name, nil)
	}
}

// ReportDroppedSignals counts the signals that came with starts, but that no run will read. It
// adds this count to the ending run's list of unfinished work, so that a person sees it.
func ReportDroppedSignals(tx *core.Tx, r *rows.Run, end rows.Status) error {
	// If the run has failed, its retry will read the signals.
	if end == rows.StatusFailed || tx.Feature() < feature.DroppedSignals {
		return nil
	}
	count, err := countDroppedSignals(tx, r, end)
	if count == 0 || err != nil {
		return err
	}
	list, err := failures.UnfinishedOf(tx, r)
	if err != nil {
		return err
	}
	// The list may already count the same signals, from before a reset. Replace that item.
	list = slices.DeleteFunc(list, func(u run.Unfinished) bool { return u.Kind == unfinished.SignalDropped })
	failures.PutUnfinished(tx, r, append(list, run.Unfinished{Kind: unfinished.SignalDropped, Count: count}))
	return nil
}

func countDroppedSignals(tx *core.Tx, r *rows.Run, end rows.Status) (count uint64, _ error) {
	u, err := Of(tx, r)
	if u.List == 0 || err != nil {
		return 0, err
	}
	lo, hi := rows.PairsOf(rows.KindKeptStart, u.List)
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	for it.Next() {
		dropped := rows.LastNumber(it.Key()) == u.List // the signal that started the run
		if len(it.Value()) > 1 {
			s, err := parseKeptStart(it.Key(), it.Value())
			if err != nil {
				return 0, err
			}
			dropped = !s.Passes(end)
		}
		if dropped {
			count++
		}
	}
	return count, it.Err()
}
