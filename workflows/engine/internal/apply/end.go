package apply

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/attr"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
	"github.com/edri-io/edri/workflows/engine/internal/note"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/unread"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// endOp executes the command by which a workflow's code ends its run.
func (x *execution) endOp(r *rows.Run, o *runop.Record) error {
	c, err := runop.DecodeEnd(o.Command)
	if err != nil {
		return fmt.Errorf("end: %v", err)
	}
	came := r.Last
	if x.tx.Feature() >= feature.EndDespiteOwnEntries {
		came = r.Came // Ignore inputs that this commit itself has caused, such as a child's end.
	}
	if (came > r.Read || r.Marked(rows.MarkHolding)) && !c.Insist {
		noteUnseen(x.tx, r)
		return event.Errorf(event.CodeCheckFailed, "run %s has %d entries that it has not consumed", r.Name(), r.Last-r.Read)
	}
	failed := c.Status == rows.StatusFailed || c.Status == rows.StatusCanceled
	if failed && r.Marked(rows.MarkOverdue) {
		return x.endOverdue(r, c, o)
	}
	if err := record(x.tx, r, string(o.Kind), o.Time, dataOf(o)); err != nil {
		return err
	}
	failures.NoteCompensated(x.tx, r, c.Status, o.Data)
	return x.end(r, c)
}

// stopped returns the end command for a run that is terminated or times out.
func stopped(s rows.Status, reason string) runop.EndRun {
	kind, typ := run.KindTerminated, run.ErrorTerminated
	if s == rows.StatusTimedOut {
		kind, typ = run.KindTimedOut, run.ErrorTimeout
	}
	return runop.EndRun{Status: s, Outcome: rows.Outcome{Failure: history.Failure(typ, reason)}, Kind: kind, Reason: reason}
}

// end gives a run its final status, releases its open work and tells its parent. If the run continues as new, end also
// starts the next run.
func (x *execution) end(r *rows.Run, c runop.EndRun) error {
	r.Dirty = true
	if err := rows.ReleaseAll(x.tx, r); err != nil {
		return err
	}
	if c.Kind != "" {
		if err := record(x.tx, r, c.Kind, rows.Now(x.tx), history.NoteData([]byte(c.Reason), nil)); err != nil {
			return err
		}
	}
	if c.Status != rows.StatusContinued && !c.Reset {
		if err := cmp.Or(nameUnread(x.tx, r), unread.ReportDroppedSignals(x.tx, r, c.Status)); err != nil {
			return err
		}
	}
	ahead, err := x.carrier().endCarry(r, c.Carried)
	if err != nil {
		return err
	}
	deadline, err := passedDeadline(x.tx, r, c)
	if err != nil {
		return err
	}
	if c.Status == rows.StatusCompleted || c.Status == rows.StatusContinued {
		if err := failures.DropInherited(x.tx, r); err != nil {
			return err
		}
	}
	moved, err := x.clear(r, c.Status == rows.StatusContinued)
	if err != nil {
		return err
	}
	rows.UnindexStatus(x.tx, r)
	r.Status, r.Ended, r.Signals = c.Status, x.tx.Stamp(), nil
	paused := r.Is(rows.FlagPaused) && !r.Is(rows.FlagBlocked)
	r.Flags &^= rows.FlagBusy | rows.FlagPaused | rows.FlagDelayed
	rows.IndexStatus(x.tx, r)
	failures.KeepFailure(x.tx, r, c.Expected)
	if c.Outcome.Result != nil || c.Outcome.Failure != nil {
		x.tx.Put(rows.NumberKey(rows.KindOutcome, r.Number), c.Outcome.Append(nil))
	}
	var next *rows.Run
	if c.Status == rows.StatusContinued {
		if next, err = x.continueAs(r, c, ahead, moved); err != nil {
			return err
		}
	}
	if err := waits.PassBacklog(x.tx, r, next); err != nil {
		return err
	}
	if err := x.tellParent(r, c.Outcome, next); err != nil {
		return err
	}
	if next == nil && !c.Reset {
		x.endChain(r)
		if err := x.permits.ReleaseChain(r); err != nil {
			return err
		}
	}
	x.tx.Note(note.End{Number: r.Number, Next: r.Next})
	if err := x.passUnread(r, next); err != nil {
		return err
	}
	if err := x.forgetter().keepEnded(r); err != nil || next == nil {
		return err
	}
	if err := x.carryDeadline(next, deadline); err != nil || next.Status != rows.StatusRunning {
		return err
	}
	if paused {
		if err := x.pauser().carryPause(r, next); err != nil {
			return err
		}
	}
	return x.carryCancel(r, next)
}

// continueAs starts the next run when r continues as new.
func (x *execution) continueAs(r *rows.Run, c runop.EndRun, ahead rows.Carry, moved []rows.Entry) (*rows.Run, error) {
	o := *c.Next
	o.ID, o.Type, o.Correlation = r.ID, r.Type, r.Correlation
	if o.Version == 0 {
		o.Version = r.Version
	}
	d, err := rows.ReadDetails(x.tx, r.Number)
	if err != nil {
		return nil, err
	}
	from := origin{before: r, ahead: ahead}
	if len(o.Attributes) == 0 {
		// Copy the attributes without validation, because the workflow's declaration may have changed.
		o.Attributes, from.attributes = attr.JSON(d.Attributes), d.Attributes
	}
	if o.Memo == nil {
		o.Memo = d.Memo
	}
	if o.Timeout == 0 {
		o.Timeout = d.Timeout
	}
	// Put as many unread signals as fit into the first history event of the new run.
	room, n := limits.MaxPayload-len(o.Input)-len(o.Attributes)-len(o.Memo), 0
	for ; n < len(c.Signals); n++ {
		room -= len(runop.SignalData(&c.Signals[n])) + 1
		if room < 0 {
			break
		}
	}
	if n < len(c.Signals) && ahead.Heir != 0 {
		return nil, event.Errorf(event.CodeInvalid, "signals: the first event has room for %d of %d, which others went ahead of", n, len(c.Signals))
	}
	from.signals = c.Signals[:n]
	next, _, err := x.start(o, from)
	if event.CodeOf(err) == event.CodeNotFound {
		// Change the error code, because the worker would read not_found as "the run does not exist".
		return nil, event.Errorf(event.CodeInvalid, "run %s cannot continue as new: %v", r.Name(), err)
	}
	if size := len(o.Input) + len(o.Attributes) + len(o.Memo); event.CodeOf(err) == event.CodeTooLarge && size > limits.MaxPayload {
		// The new run inherits the memo and attributes. They fitted with the old run's input, or under a higher limit,
		// but are too large together with the new input.
		return nil, event.TooLarge("input to continue run "+r.Name()+" with, memo and attributes that go along, in bytes", int64(size), limits.MaxPayload)
	}
	if err != nil {
		return nil, err
	}
	r.Next = next.Number
	extendChain(x.tx, next)
	if err := passUpdateChain(x.tx, r, next); err != nil {
		return nil, err
	}
	for i := range c.Signals[:n] {
		next.Unreceived++
		next.UnreceivedBytes += uint64(len(runop.SignalData(&c.Signals[i])))
	}
	for i := range c.Signals[n:] {
		carryTo(x.tx, next, &c.Signals[n+i])
	}
	for _, e := range moved {
		if string(e.Kind) == run.KindCancelRequested {
			next.Set(rows.FlagCanceling, true)
		}
		switch size := uint64(len(e.Data)); {
		case e.Carried:
			next.Unreceived++
			next.UnreceivedBytes += size
		case e.Mail:
			next.Mail++
			next.MailBytes += size
		}
		rows.Enter(x.tx, next, e)
		if id, ok := updateID(&e); ok {
			openUpdate(x.tx, next, id, describeUpdate(x.tx, e.Data))
		}
	}
	return next, nil
}

// clear cancels the open work of an ending run, and answers its open updates. If the run continues as new, clear
// returns the unconsumed signals, updates and cancels for the next run.
func (x *execution) clear(r *rows.Run, continues bool) (moved []rows.Entry, err error) {
	if moved, err = clearInbox(x.tx, r, continues); err != nil {
		return nil, err
	}
	if r.Is(rows.FlagUpdated) {
		if err := clearUpdates(x.tx, r, moved, continues); err != nil {
			return nil, err
		}
	}
	if err := x.timers.CancelOwn(r); err != nil {
		return nil, err
	}
	if err := cmp.Or(failures.ClearFailing(x.tx, r), clearKept(x.tx, r)); err != nil {
		return nil, err
	}
	if r.Open == 0 {
		return moved, nil
	}
	dropWait := func(r *rows.Run, seq uint64) error { return waits.Drop(x.tx, r, seq) }
	for _, of := range [...]struct {
		kind byte
		end  func(r *rows.Run, seq uint64) error
	}{{rows.KindTimer, x.cancelStepTimer}, {rows.KindRequest, x.calls.DropRequest}, {rows.KindAwait, dropWait}, {rows.KindStepClaim, x.permits.DropPermit}} {
		lo, hi := rows.PairsOf(of.kind, r.Number)
		keys, err := rows.KeysIn(x.tx, lo, hi, limits.MaxOpen+1)
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			if err := of.end(r, rows.LastNumber(key)); err != nil {
				return nil, err
			}
		}
	}
	r.Open = 0
	lo, hi := rows.PairsOf(rows.KindChild, r.Number)
	children, err := rows.KeysIn(x.tx, lo, hi, 1)
	if err == nil && len(children) > 0 {
		x.timers.Set(rows.Now(x.tx), runtimers.Close, r.Number, 0)
	}
	return moved, err
}

// clearInbox removes the pending inputs (the inbox) of an ending run, and returns the inputs that pass to its
// successor. It records the other signals and updates in the history as "unhandled" events. It does the same with
// results that a later retry of the run would need.
func clearInbox(tx *core.Tx, r *rows.Run, continues bool) (moved []rows.Entry, err error) {
	deferred, err := deferredUpdates(tx, r)
	if err != nil {
		return nil, err
	}
	for len(deferred) > 0 || r.Unread() { // Recording an event may give the run another input.
		var key []byte
		if len(deferred) > 0 {
			key, deferred = deferred[0], deferred[1:]
		} else {
			key = r.ReadNext()
		}
		e, err := rows.ReadEntry(tx, key)
		if err != nil {
			return nil, err
		}
		rows.RemoveEntry(tx, r, key, &e)
		if err := failures.CountUnreadFailure(tx, r, &e); err != nil {
			return nil, err
		}
		if kind := string(e.Kind); continues && (e.Mail && kind != run.KindStepResolved || kind == run.KindCancelRequested) {
			moved = append(moved, e)
			continue
		}
		if e.Mail || retryNeeds(tx, &e) {
			var data jsonwrite.Object
			data.Text("kind", e.Kind).JSON("data", e.Data)
			if err := record(tx, r, run.KindUnhandled, e.Time, data.Done()); err != nil {
				return nil, err
			}
		}
	}
	return moved, nil
}

// clearUpdates answers a run's open updates with an error, except for the updates that move to the next run. If the run
// continues as new, the ids of the answered updates are stored, so that later runs recognize repeats.
func clearUpdates(tx *core.Tx, r *rows.Run, moved []rows.Entry, continues bool) error {
	keep := map[string]bool{}
	for i := range moved {
		if id, ok := updateID(&moved[i]); ok {
			keep[string(id)] = true
		}
	}
	lo, hi := rows.PairsOf(rows.KindUpdate, r.Number)
	it := tx.Scan(lo, hi, false)
	var open, answered [][]byte
	for it.Next() {
		u, err := rows.ParseUpdate(it.Value())
		if err != nil {
			it.Close()
			return err
		}
		id := it.Key()[9:]
		if !u.Done && !keep[string(id)] {
			open = append(open, rows.Clone(id))
		}
		if continues && !keep[string(id)] {
			answered = append(answered, rows.Clone(id))
		}
	}
	it.Close()
	if err := it.Err(); err != nil {
		return err
	}
	for _, id := range open {
		if err := answerUpdate(tx, r, id, rows.Outcome{Failure: history.Failure(run.ErrorUnhandled, history.Unanswered)}); err != nil {
			return err
		}
	}
	return leaveAnswered(tx, r, answered)
}

// updateID returns the update's id if a run's pending input is an update. Otherwise it returns false.
func updateID(e *rows.Entry) ([]byte, bool) {
	if string(e.Kind) != run.KindUpdate {
		return nil, false
	}
	id := jsonread.Member(e.Data, "id")
	if id.Kind != '"' {
		return nil, false
	}
	return []byte(id.Text()), true
}

// terminate executes the operation terminate_run.
func (x *execution) terminate(o runop.WithNote) ([]byte, error) {
	r, err := x.runs.running(o.Target)
	if err != nil {
		return nil, err
	}
	return changed(r), x.end(r, stopped(rows.StatusTerminated, string(o.Note)))
}
