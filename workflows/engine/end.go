package engine

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// endOp ends a run as its code wants.
func (w *work) endOp(r *run, o *record) error {
	c, err := decodeEnd(o.command)
	if err != nil {
		return fmt.Errorf("end: %v", err)
	}
	came := r.last
	if w.tx.Feature() >= feature.EndDespiteOwnEntries {
		came = r.came // without entries that this advance caused, such as a child's end
	}
	if came > r.read && !c.insist {
		return event.Errorf(event.CodeCheckFailed, "run %s has %d entries that it has not consumed", r.name(), r.last-r.read)
	}
	if err := w.record(r, string(o.kind), o.time, clone(o.data)); err != nil {
		return err
	}
	w.noteCompensated(r, c.status, o.data)
	return w.end(r, c)
}

// stopped is the end of a run that does not end by its code.
func stopped(s status, reason string) endRun {
	kind, typ := workflows.KindTerminated, workflows.ErrorTerminated
	if s == statusTimedOut {
		kind, typ = workflows.KindTimedOut, workflows.ErrorTimeout
	}
	return endRun{status: s, outcome: outcome{failure: failure(typ, reason)}, kind: kind, reason: reason}
}

// end ends a run.
func (w *work) end(r *run, c endRun) error {
	r.dirty = true
	if c.kind != "" {
		if err := w.record(r, c.kind, w.now(), noteData([]byte(c.reason), nil)); err != nil {
			return err
		}
	}
	if c.status != statusContinued && !c.reset {
		if err := first(w.nameUnread(r), w.reportDroppedSignals(r, c.status)); err != nil {
			return err
		}
	}
	ahead, err := w.endCarry(r, c.carried)
	if err != nil {
		return err
	}
	moved, err := w.clear(r, c.status == statusContinued)
	if err != nil {
		return err
	}
	w.unindexStatus(r)
	r.status, r.ended, r.signals = c.status, w.tx.Stamp(), nil
	paused := r.is(flagPaused) && !r.is(flagBlocked)
	r.flags &^= flagBusy | flagPaused | flagDelayed
	w.indexStatus(r)
	w.keepFailure(r, c.expected)
	if c.outcome.result != nil || c.outcome.failure != nil {
		w.tx.Put(numberKey(kindOutcome, r.number), c.outcome.append(nil))
	}
	var next *run
	if c.status == statusContinued {
		if next, err = w.continueAs(r, c, ahead, moved); err != nil {
			return err
		}
	}
	if err := w.passBacklog(r, next); err != nil {
		return err
	}
	if err := w.tellParent(r, c.outcome, next); err != nil {
		return err
	}
	if next == nil && !c.reset {
		w.endChain(r)
		if err := w.releaseChain(r); err != nil {
			return err
		}
	}
	w.tx.Note(noteEnd{number: r.number, next: r.next})
	if err := w.passUnread(r, next); err != nil {
		return err
	}
	if err := w.keepEnded(r); err != nil || next == nil {
		return err
	}
	if paused {
		if err := w.carryPause(r, next); err != nil {
			return err
		}
	}
	return w.carryCancel(r, next)
}

// continueAs starts the run that goes on in the place of another.
func (w *work) continueAs(r *run, c endRun, ahead carry, moved []entry) (*run, error) {
	o := *c.next
	o.id, o.typ, o.correlation = r.id, r.typ, r.correlation
	if o.version == 0 {
		o.version = r.version
	}
	d, err := w.details(r.number)
	if err != nil {
		return nil, err
	}
	from := origin{before: r, ahead: ahead}
	if len(o.attributes) == 0 {
		// As they are: the workflow may declare others by now.
		o.attributes, from.attributes = valuesJSON(d.attributes), d.attributes
	}
	if o.memo == nil {
		o.memo = d.memo
	}
	if o.timeout == 0 {
		o.timeout = d.timeout
	}
	// The first event has as many of the signals as it can take.
	room, n := maxPayload-len(o.input)-len(o.attributes)-len(o.memo), 0
	for ; n < len(c.signals); n++ {
		room -= len(signalData(&c.signals[n])) + 1
		if room < 0 {
			break
		}
	}
	if n < len(c.signals) && ahead.heir != 0 {
		return nil, event.Errorf(event.CodeInvalid, "signals: the first event has room for %d of %d, which others went ahead of", n, len(c.signals))
	}
	from.signals = c.signals[:n]
	next, _, err := w.start(o, from)
	if event.CodeOf(err) == event.CodeNotFound {
		// Not as it stands: to its worker it would mean that the run itself is not there.
		return nil, event.Errorf(event.CodeInvalid, "run %s cannot continue as new: %v", r.name(), err)
	}
	if size := len(o.input) + len(o.attributes) + len(o.memo); event.CodeOf(err) == event.CodeTooLarge && size > maxPayload {
		// The memo and attributes were checked beside another input, or under a higher limit.
		return nil, event.TooLarge("input to continue run "+r.name()+" with, memo and attributes that go along, in bytes", int64(size), maxPayload)
	}
	if err != nil {
		return nil, err
	}
	r.next = next.number
	w.extendChain(next)
	if err := w.passUpdateChain(r, next); err != nil {
		return nil, err
	}
	for i := range c.signals[:n] {
		next.unreceived++
		next.unreceivedBytes += uint64(len(signalData(&c.signals[i])))
	}
	for i := range c.signals[n:] {
		w.carryTo(next, &c.signals[n+i])
	}
	for _, e := range moved {
		if string(e.kind) == workflows.KindCancelRequested {
			next.set(flagCanceling, true)
		}
		switch size := uint64(len(e.data)); {
		case e.carried:
			next.unreceived++
			next.unreceivedBytes += size
		case e.mail:
			next.mail++
			next.mailBytes += size
		}
		w.enter(next, e)
		if id, ok := updateID(&e); ok {
			w.openUpdate(next, id)
		}
	}
	return next, nil
}

// clear ends all that a run waits for, and answers those who wait for it. When the run
// continues, its unconsumed signals, updates and cancels move on.
func (w *work) clear(r *run, continues bool) (moved []entry, err error) {
	if moved, err = w.clearInbox(r, continues); err != nil {
		return nil, err
	}
	if r.is(flagUpdated) {
		if err := w.clearUpdates(r, moved, continues); err != nil {
			return nil, err
		}
	}
	if err := w.cancelOwnTimer(r); err != nil {
		return nil, err
	}
	if err := first(w.clearFailing(r), w.clearKept(r)); err != nil {
		return nil, err
	}
	if r.open == 0 {
		return moved, nil
	}
	for _, of := range [...]struct {
		kind byte
		end  func(r *run, seq uint64) error
	}{{kindTimer, w.cancelStepTimer}, {kindRequest, w.dropRequest}, {kindAwait, w.dropAwait}, {kindStepClaim, w.dropPermit}} {
		lo, hi := pairsOf(of.kind, r.number)
		keys, err := w.keysIn(lo, hi, maxOpen+1)
		if err != nil {
			return nil, err
		}
		for _, key := range keys {
			if err := of.end(r, second(key)); err != nil {
				return nil, err
			}
		}
	}
	r.open = 0
	lo, hi := pairsOf(kindChild, r.number)
	children, err := w.keysIn(lo, hi, 1)
	if err == nil && len(children) > 0 {
		w.setTimer(w.now(), timerClose, r.number, 0)
	}
	return moved, err
}

// clearInbox takes all entries out of a run's inbox. Entries that do not move on are recorded.
func (w *work) clearInbox(r *run, continues bool) (moved []entry, err error) {
	deferred, err := w.deferred(r)
	if err != nil {
		return nil, err
	}
	for len(deferred) > 0 || r.unread() { // a record may bring another entry
		var key []byte
		if len(deferred) > 0 {
			key, deferred = deferred[0], deferred[1:]
		} else {
			key = r.readNext()
		}
		e, err := w.entry(key)
		if err != nil {
			return nil, err
		}
		w.remove(r, key, &e)
		if err := w.countUnreadFailure(r, &e); err != nil {
			return nil, err
		}
		if kind := string(e.kind); continues && (e.mail && kind != workflows.KindStepResolved || kind == workflows.KindCancelRequested) {
			moved = append(moved, e)
			continue
		}
		if e.mail || w.retryNeeds(&e) {
			var data jsonwrite.Object
			data.Text("kind", e.kind).JSON("data", e.data)
			if err := w.record(r, workflows.KindUnhandled, e.time, data.Done()); err != nil {
				return nil, err
			}
		}
	}
	return moved, nil
}

// clearUpdates answers the updates of a run that are open, but for those that move on,
// which go on there. If the run continues, its chain remembers the others.
func (w *work) clearUpdates(r *run, moved []entry, continues bool) error {
	keep := map[string]bool{}
	for i := range moved {
		if id, ok := updateID(&moved[i]); ok {
			keep[string(id)] = true
		}
	}
	lo, hi := pairsOf(kindUpdate, r.number)
	it := w.tx.Scan(lo, hi, false)
	var open, answered [][]byte
	for it.Next() {
		u, err := parseUpdate(it.Value())
		if err != nil {
			it.Close()
			return err
		}
		id := it.Key()[9:]
		if !u.done && !keep[string(id)] {
			open = append(open, clone(id))
		}
		if continues && !keep[string(id)] {
			answered = append(answered, clone(id))
		}
	}
	it.Close()
	if err := it.Err(); err != nil {
		return err
	}
	for _, id := range open {
		if err := w.answer(r, id, outcome{failure: failure(workflows.ErrorUnhandled, unanswered)}); err != nil {
			return err
		}
	}
	return w.leaveAnswered(r, answered)
}

// updateID returns the id of an entry that is an update.
func updateID(e *entry) ([]byte, bool) {
	if string(e.kind) != workflows.KindUpdate {
		return nil, false
	}
	id := member(e.data, "id")
	if id.kind != '"' {
		return nil, false
	}
	return []byte(id.text()), true
}

// terminate executes terminate_run.
func (w *work) terminate(o noteOp) ([]byte, error) {
	r, err := w.running(o.target)
	if err != nil {
		return nil, err
	}
	return changed(r), w.end(r, stopped(statusTerminated, string(o.note)))
}

// timeOut ends a run whose time is over.
func (w *work) timeOut(r *run) error {
	if r == nil || r.status != statusRunning {
		return fmt.Errorf("%w: timeout of a run that has ended", errRow)
	}
	w.ownTimerFired(r)
	return w.end(r, stopped(statusTimedOut, "the run took longer than it may"))
}
