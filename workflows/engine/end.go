package engine

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

// endOp ends a run as its code wants.
func (x *execution) endOp(r *run, o *record) error {
	c, err := decodeEnd(o.command)
	if err != nil {
		return fmt.Errorf("end: %v", err)
	}
	came := r.last
	if x.tx.Feature() >= feature.EndDespiteOwnEntries {
		came = r.came // without entries that this advance caused, such as a child's end
	}
	if came > r.read && !c.insist {
		return event.Errorf(event.CodeCheckFailed, "run %s has %d entries that it has not consumed", r.name(), r.last-r.read)
	}
	if err := x.record(r, string(o.kind), o.time, clone(o.data)); err != nil {
		return err
	}
	noteCompensated(x.tx, r, c.status, o.data)
	return x.end(r, c)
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
func (x *execution) end(r *run, c endRun) error {
	r.dirty = true
	if c.kind != "" {
		if err := x.record(r, c.kind, entryTime(x.tx), noteData([]byte(c.reason), nil)); err != nil {
			return err
		}
	}
	if c.status != statusContinued && !c.reset {
		if err := cmp.Or(x.nameUnread(r), reportDroppedSignals(x.tx, r, c.status)); err != nil {
			return err
		}
	}
	ahead, err := x.endCarry(r, c.carried)
	if err != nil {
		return err
	}
	moved, err := x.clear(r, c.status == statusContinued)
	if err != nil {
		return err
	}
	unindexStatus(x.tx, r)
	r.status, r.ended, r.signals = c.status, x.tx.Stamp(), nil
	paused := r.is(flagPaused) && !r.is(flagBlocked)
	r.flags &^= flagBusy | flagPaused | flagDelayed
	indexStatus(x.tx, r)
	keepFailure(x.tx, r, c.expected)
	if c.outcome.result != nil || c.outcome.failure != nil {
		x.tx.Put(numberKey(kindOutcome, r.number), c.outcome.append(nil))
	}
	var next *run
	if c.status == statusContinued {
		if next, err = x.continueAs(r, c, ahead, moved); err != nil {
			return err
		}
	}
	if err := passBacklog(x.tx, r, next); err != nil {
		return err
	}
	if err := x.tellParent(r, c.outcome, next); err != nil {
		return err
	}
	if next == nil && !c.reset {
		x.endChain(r)
		if err := x.permits.releaseChain(r); err != nil {
			return err
		}
	}
	x.tx.Note(noteEnd{number: r.number, next: r.next})
	if err := x.passUnread(r, next); err != nil {
		return err
	}
	if err := x.keepEnded(r); err != nil || next == nil {
		return err
	}
	if paused {
		if err := x.carryPause(r, next); err != nil {
			return err
		}
	}
	return x.carryCancel(r, next)
}

// continueAs starts the run that goes on in the place of another.
func (x *execution) continueAs(r *run, c endRun, ahead carry, moved []entry) (*run, error) {
	o := *c.next
	o.id, o.typ, o.correlation = r.id, r.typ, r.correlation
	if o.version == 0 {
		o.version = r.version
	}
	d, err := readDetails(x.tx, r.number)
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
	next, _, err := x.start(o, from)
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
	extendChain(x.tx, next)
	if err := passUpdateChain(x.tx, r, next); err != nil {
		return nil, err
	}
	for i := range c.signals[:n] {
		next.unreceived++
		next.unreceivedBytes += uint64(len(signalData(&c.signals[i])))
	}
	for i := range c.signals[n:] {
		carryTo(x.tx, next, &c.signals[n+i])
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
		enter(x.tx, next, e)
		if id, ok := updateID(&e); ok {
			openUpdate(x.tx, next, id)
		}
	}
	return next, nil
}

// clear ends all that a run waits for, and answers those who wait for it. When the run
// continues, its unconsumed signals, updates and cancels move on.
func (x *execution) clear(r *run, continues bool) (moved []entry, err error) {
	if moved, err = x.clearInbox(r, continues); err != nil {
		return nil, err
	}
	if r.is(flagUpdated) {
		if err := clearUpdates(x.tx, r, moved, continues); err != nil {
			return nil, err
		}
	}
	if err := x.timers.cancelOwnTimer(r); err != nil {
		return nil, err
	}
	if err := cmp.Or(clearFailing(x.tx, r), clearKept(x.tx, r)); err != nil {
		return nil, err
	}
	if r.open == 0 {
		return moved, nil
	}
	dropWait := func(r *run, seq uint64) error { return dropAwait(x.tx, r, seq) }
	for _, of := range [...]struct {
		kind byte
		end  func(r *run, seq uint64) error
	}{{kindTimer, x.cancelStepTimer}, {kindRequest, x.calls.dropRequest}, {kindAwait, dropWait}, {kindStepClaim, x.permits.dropPermit}} {
		lo, hi := pairsOf(of.kind, r.number)
		keys, err := keysIn(x.tx, lo, hi, maxOpen+1)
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
	children, err := keysIn(x.tx, lo, hi, 1)
	if err == nil && len(children) > 0 {
		x.timers.setTimer(entryTime(x.tx), timerClose, r.number, 0)
	}
	return moved, err
}

// clearInbox takes all entries out of a run's inbox. Entries that do not move on are recorded.
func (x *execution) clearInbox(r *run, continues bool) (moved []entry, err error) {
	deferred, err := deferredUpdates(x.tx, r)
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
		e, err := readEntry(x.tx, key)
		if err != nil {
			return nil, err
		}
		removeEntry(x.tx, r, key, &e)
		if err := countUnreadFailure(x.tx, r, &e); err != nil {
			return nil, err
		}
		if kind := string(e.kind); continues && (e.mail && kind != workflows.KindStepResolved || kind == workflows.KindCancelRequested) {
			moved = append(moved, e)
			continue
		}
		if e.mail || retryNeeds(x.tx, &e) {
			var data jsonwrite.Object
			data.Text("kind", e.kind).JSON("data", e.data)
			if err := x.record(r, workflows.KindUnhandled, e.time, data.Done()); err != nil {
				return nil, err
			}
		}
	}
	return moved, nil
}

// clearUpdates answers the updates of a run that are open, but for those that move on,
// which go on there. If the run continues, its chain remembers the others.
func clearUpdates(tx *core.Tx, r *run, moved []entry, continues bool) error {
	keep := map[string]bool{}
	for i := range moved {
		if id, ok := updateID(&moved[i]); ok {
			keep[string(id)] = true
		}
	}
	lo, hi := pairsOf(kindUpdate, r.number)
	it := tx.Scan(lo, hi, false)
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
		if err := answerUpdate(tx, r, id, outcome{failure: failure(workflows.ErrorUnhandled, unanswered)}); err != nil {
			return err
		}
	}
	return leaveAnswered(tx, r, answered)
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
func (x *execution) terminate(o noteOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil {
		return nil, err
	}
	return changed(r), x.end(r, stopped(statusTerminated, string(o.note)))
}

// timeOut ends a run whose time is over.
func (x *execution) timeOut(r *run) error {
	if r == nil || r.status != statusRunning {
		return fmt.Errorf("%w: timeout of a run that has ended", errRow)
	}
	x.timers.ownTimerFired(r)
	return x.end(r, stopped(statusTimedOut, "the run took longer than it may"))
}
