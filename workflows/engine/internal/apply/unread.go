package apply

import (
	"errors"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
)

// nameUnread records in the history of an ending run how many signals its code never read. It covers only signals that
// are already in the history. clearInbox reports the others.
func nameUnread(tx *core.Tx, r *rows.Run) error {
	if r.Unreceived == 0 || r.Advance == 0 || tx.Feature() < feature.UnreadSignals {
		return nil
	}
	u, err := unread.Of(tx, r)
	if err != nil {
		return err
	}
	unnamed := r.Unreceived // a worker below feature level 5 gives no names
	for _, n := range u.Names {
		unnamed -= min(unnamed, n.InHistory)
		if err := recordSignals(tx, r, run.UnhandledUnread, n.Name, n.InHistory); err != nil {
			return err
		}
	}
	return recordSignals(tx, r, run.UnhandledUnread, nil, unnamed)
}

// recordSignals appends an "unhandled" event with a run.SignalCount to the history, unless the count is 0.
func recordSignals(tx *core.Tx, r *rows.Run, kind string, name []byte, count uint64) error {
	if count == 0 {
		return nil
	}
	var signals, data jsonwrite.Object
	signals.Text("name", name).Number("count", count)
	data.Text("kind", []byte(kind)).JSON("data", signals.Done())
	return record(tx, r, run.KindUnhandled, rows.Now(tx), data.Done())
}

// passUnread passes the unread signals of an ended run to a later run. The last argument is r's successor, or nil if r
// has none.
func (x *execution) passUnread(r, next *rows.Run) error {
	switch r.Status {
	case rows.StatusContinued:
		return unread.Move(x.tx, r, next)
	case rows.StatusFailed: // A retry of the run will read the signals.
		return nil
	case rows.StatusTerminated: // somebody wants the work to stop
		return nil
	}
	return x.startNext(r)
}

// startAfterFailure saves the unread signals of a failed run, before a new run takes its id. It repeats the stored
// start operations that brought these signals. Otherwise no run would read them, because normally only the latest run
// of an id is retried.
func (x *execution) startAfterFailure(o *runop.Start) error {
	if !o.PassSignal {
		return nil
	}
	last, err := rows.LatestRun(x.tx, o.ID)
	if err != nil || last == 0 {
		return err
	}
	r, err := x.runs.Run(last)
	if err != nil || r == nil || r.Status != rows.StatusFailed || string(o.Type) != string(r.Type) {
		return err
	}
	return x.startNext(r)
}

// startNext gives a new run the signals that the ended run r never read. It does so by repeating the stored start
// operations that brought these signals.
func (x *execution) startNext(r *rows.Run) error {
	starts, err := unread.KeptStarts(x.tx, r)
	starts = slices.DeleteFunc(starts, func(s unread.KeptStart) bool { return !s.Passes(r.Status) })
	if err != nil || len(starts) == 0 {
		return err
	}
	next, _, err := x.start(starts[0].Start, origin{accepted: true})
	if _, ok := errors.AsType[*event.Error](err); ok {
		return nil // The start was refused. r's history still lists the signals as unread.
	}
	if err != nil {
		return err
	}
	return handOver(x.tx, r, next, starts, 1)
}

// inheritUnread is called when a start without pass_signal has taken the id of an earlier run (last). If that run has
// failed, it may keep signals for its retry. But nobody retries a run whose failure is no longer listed, so the new run
// gets these signals. If the new run is a child or has another workflow, they are reported as dropped instead.
func (x *execution) inheritUnread(last uint64, next *rows.Run) error {
	if x.tx.Feature() < feature.DroppedSignals {
		return nil
	}
	r, err := x.runs.Run(last)
	if err != nil || r == nil || r.Status != rows.StatusFailed {
		return err
	}
	if listed, err := failures.ErrorCounts(x.tx.Get, r); listed || err != nil {
		return err
	}
	starts, err := unread.KeptStarts(x.tx, r)
	if err != nil || len(starts) == 0 {
		return err
	}
	r.Dirty = true
	if next.Parent != 0 || string(next.Type) != string(r.Type) {
		return unread.ReportDroppedSignals(x.tx, r, rows.StatusTerminated)
	}
	return handOver(x.tx, r, next, starts, 0)
}

// handOver moves the unread signals of r to the next run, and records that in r's history. The last argument says how
// many of the first signals the next run already has.
func handOver(tx *core.Tx, r, next *rows.Run, starts []unread.KeptStart, delivered int) error {
	for _, s := range starts[delivered:] {
		carryTo(tx, next, s.Start.Signal)
		if err := unread.KeepStart(tx, next, s.Start.Signal.Name, s.Start.Encoded); err != nil {
			return err
		}
	}
	if err := recordSignals(tx, r, run.UnhandledPassed, nil, uint64(len(starts))); err != nil {
		return err
	}
	return unread.Forget(tx, r)
}
