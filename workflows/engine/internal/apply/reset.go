package apply

import (
	"cmp"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/definitions"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// reset executes reset_run. A new run with the same id takes over the old run's history up to a revision, and continues
// from there. The workflow's code then asks again for the operations that it was waiting for at that revision.
func (x *execution) reset(o runop.Reset) ([]byte, error) {
	r, err := x.runs.find(o.Target)
	if err != nil {
		return nil, err
	}
	staysCanceled, err := failures.DelaysTimeout(x.tx.Get, r)
	if err != nil {
		return nil, err
	}
	next, err := x.replace(o, 0)
	if err == nil && staysCanceled {
		err = x.cancelForParent(next.Parent, next, []byte(history.TookTooLong))
	}
	if err != nil {
		return nil, err
	}
	return started(next.Number, true), auditRisks(x.tx, next, o.Accept)
}

// replace executes a reset or a retry, and returns the new run. The new run begins no earlier than notBefore.
func (x *execution) replace(o runop.Reset, notBefore int64) (*rows.Run, error) {
	r, err := x.runs.find(o.Target)
	if err != nil {
		return nil, err
	}
	history, events, ok := cut(r.History, event.Revision(o.Revision))
	if !ok {
		return nil, event.Errorf(event.CodeInvalid, "revision %d: is not within the history of run %s", o.Revision, r.Name())
	}
	last, err := rows.LatestRun(x.tx, r.ID)
	if err != nil {
		return nil, err
	}
	follows, err := x.runs.mayFollow(r, last, o.Decisions)
	if err != nil {
		return nil, err
	}
	if !follows || o.Retry != nil && (r.Next != 0 || r.Status == rows.StatusRunning) {
		return nil, event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id", r.Name())
	}
	if err := o.Decisions.Check(r); err != nil {
		return nil, err
	}
	mustBeCurrent := !o.Drop || o.Through != 0 && x.tx.Feature() >= feature.EveryPlanIsCurrent
	if end := uint64(r.History[len(r.History)-1].To); mustBeCurrent && end != o.Through {
		return nil, &event.Error{
			Code: event.CodeRevisionConflict, Message: "the run has gone on since its signals were collected",
			Stream: run.HistoryStream(string(r.ID)), Expected: event.Expected(o.Through), Actual: event.Revision(end),
		}
	}
	if !o.Drop {
		if o.Signals, err = appendInboxSignals(x.tx, r, o.Signals); err != nil {
			return nil, err
		}
	}
	next := &rows.Run{
		Number: x.tx.Incarnation(), Status: rows.StatusRunning, Version: r.Version, Started: x.tx.Stamp(),
		ID: r.ID, Type: r.Type, Correlation: r.Correlation,
		Parent: r.Parent, Seq: r.Seq, History: history, Events: events, Pin: r.Pin, Marks: r.Marks &^ (rows.MarkFailing | rows.MarkResolved | rows.MarkCancelCarried | rows.MarkDismissed | rows.MarkOldChain | rows.MarkOverdue | rows.MarkNewEvent | rows.MarkHolding),
	}
	if x.tx.Feature() >= feature.ReplayRules {
		if r.Rules() == replayrules.EachInput {
			next.Marks |= rows.MarkRules1
		}
		if events == 1 {
			next.Marks |= rows.MarkUnbegun // The reset keeps only the start event.
		}
	}
	if o.Repairs() {
		next.Marks |= rows.MarkRepaired
	}
	d, _, err := definitions.Read(x.tx, r.Type)
	if err != nil {
		return nil, err
	}
	if len(d.Queue.Name) > 0 && r.Status != rows.StatusRunning {
		next.Marks |= rows.MarkQueued
	}
	next.First = next.Number
	if r.Status == rows.StatusRunning {
		next.First = r.First
		extendChain(x.tx, next)
	}
	if err := x.tx.Pin(next.Pin, rows.NumberKey(rows.KindRun, next.Number)); err != nil {
		return nil, err
	}
	if err := replaceChild(x.tx, r, next); err != nil {
		return nil, err
	}
	due, err := delayOf(x.tx, r)
	if err != nil {
		return nil, err
	}
	if r.Status == rows.StatusRunning {
		end := stopped(rows.StatusTerminated, "the run was reset")
		end.Reset = true
		if err := x.end(r, end); err != nil {
			return nil, err
		}
	}
	r.Next, r.Dirty = next.Number, true
	if err := cmp.Or(waits.CopyBacklog(x.tx, r, next), failures.PassUnfinished(x.tx, r, next, &o), x.runs.supersede(last, false)); err != nil {
		return nil, err
	}
	if !o.Drop {
		if err := unread.Move(x.tx, r, next); err != nil {
			return nil, err
		}
	}
	x.tx.Put(rows.TextKey(rows.KindOlder, r.ID, last), []byte{rows.Version})
	if last != r.Number {
		x.tx.Note(note.Latest{Number: last, Is: false})
	}
	if err := passUpdates(x.tx, r, next, o.Decisions); err != nil {
		return nil, err
	}
	if err := x.beginReset(r, next, &o); err != nil {
		return nil, err
	}
	return next, x.beginAt(next, max(due, notBefore))
}

// appendInboxSignals appends a run's pending signals, which are not in its history yet, to the given slice.
func appendInboxSignals(tx *core.Tx, r *rows.Run, signals []runop.Signal) ([]runop.Signal, error) {
	_, hi := rows.PairsOf(rows.KindEntry, r.Number)
	it := tx.Scan(rows.PairKey(rows.KindEntry, r.Number, r.Read+1), hi, false)
	defer it.Close()
	for it.Next() {
		e, err := rows.ParseEntry(it.Value())
		if err != nil {
			return nil, err
		}
		if string(e.Kind) != run.KindSignal {
			continue
		}
		s, err := runop.ParseSignal(e.Data)
		if err != nil {
			return nil, err
		}
		s.Actor = e.Actor
		signals = append(signals, s)
	}
	return signals, it.Err()
}

// beginReset writes the rows of the new run that replaces r in a reset or retry.
func (x *execution) beginReset(r, next *rows.Run, o *runop.Reset) error {
	x.runs.add(next)
	x.tx.Put(rows.NameKey(rows.KindID, r.ID), rows.Pair(next.Number, 0)[:8])
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err != nil {
		return err
	}
	d.Note, d.PausedBy = nil, ""
	if o.Retry == nil || o.Retry.Flags&runop.PlanCanceling == 0 {
		d.CanceledBy = ""
	}
	if err := x.restoreAttributes(next, &d, o.Attributes); err != nil {
		return err
	}
	if d.Scheduled != 0 && next.First == next.Number && x.tx.Feature() >= feature.RetryContinues {
		if err := x.tellResumed(next); err != nil {
			return err
		}
	}
	x.tx.Put(rows.NumberKey(rows.KindDetails, next.Number), d.Append(nil))
	rows.IndexRun(x.tx, next, d.Attributes)
	var data jsonwrite.Object
	data.Text("from", strconv.AppendUint(nil, r.Number, 10)).Number("revision", o.Revision).Text("reason", o.Reason)
	if err := passKey(x.tx, r, next, o.Retry != nil, &data); err != nil {
		return err
	}
	if len(o.Failures) > 0 {
		data.JSON("failures", history.NumberList(o.Failures))
	}
	ended := make([]uint64, len(o.Children))
	for i, child := range o.Children {
		ended[i], _ = history.SeqOf(child)
	}
	if len(ended) > 0 {
		data.JSON("children", history.NumberList(ended))
	}
	if err := record(x.tx, next, run.KindReset, rows.Now(x.tx), data.Done()); err != nil {
		return err
	}
	if x.tx.Feature() >= feature.RunLineage {
		d.Lineage = lineageAfterRepair(x.tx, d.Lineage, r, next, o)
		// The details are written a second time on purpose. Nodes compare a hash of their writes, so the order of
		// writes must stay as it is in released feature levels.
		x.tx.Put(rows.NumberKey(rows.KindDetails, next.Number), d.Append(nil))
	}
	if err := recordMoved(x.tx, next); err != nil {
		return err
	}
	for i := range o.Signals {
		carryTo(x.tx, next, &o.Signals[i])
	}
	for _, child := range o.Children {
		rows.Deliver(x.tx, next, run.KindChildCompleted, rows.Clone(child))
	}
	keepSpawns(x.tx, next, o.Spawns)
	keepAskedAgain(x.tx, next, o.Decisions)
	if o.Retry == nil {
		return nil
	}
	if err := x.calls.Pass(r, next); err != nil {
		return err
	}
	return x.continueWork(next, o.Retry)
}

// replaceChild makes r's parent wait for the run that replaces r (next), instead of waiting for r.
func replaceChild(tx *core.Tx, r, next *rows.Run) error {
	if r.Parent == 0 {
		return nil
	}
	key := rows.PairKey(rows.KindChild, r.Parent, r.Seq)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	number, onClose, err := rows.ParsePair(row, "child of a run")
	if err != nil || number != r.Number {
		return err
	}
	if r.Status != rows.StatusRunning {
		// The parent has ended, and is about to cancel or terminate its children. Somebody wants this child to run
		// again, so detach it from the parent.
		tx.Delete(key)
		return nil
	}
	tx.Put(key, rows.Pair(next.Number, onClose))
	return nil
}

// cut returns the part of a history up to a revision, and its number of events.
func cut(history []run.Range, to event.Revision) (kept []run.Range, events uint64, ok bool) {
	for _, h := range history {
		if to < h.From {
			return nil, 0, false
		}
		if to <= h.To {
			h.To = to
			return append(kept, h), events + uint64(h.To-h.From) + 1, true
		}
		kept = append(kept, h)
		events += uint64(h.To-h.From) + 1
	}
	return nil, 0, false
}
