package engine

import (
	"bytes"
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows"
)

// After a retry the code asks again for its open operations, as after a reset. A row 'g' for each says
// how it goes on instead of starting again. So workers need to know nothing of it.

// continueWork gives a new run the open work of the run that it retries.
func (w *work) continueWork(next *run, p *retryPlan) error {
	next.marks |= markRetried
	if p.flags&planNewRules != 0 {
		next.marks |= markForgets
	}
	next.set(flagCanceling, p.flags&planCanceling != 0)
	for _, e := range p.entries {
		actor := ""
		if string(e.kind) == workflows.KindStepResolved {
			actor = w.tx.Actor()
		}
		w.deliverFrom(actor, next, string(e.kind), clone(e.data))
	}
	for i := range p.work {
		k := &p.work[i]
		w.tx.Put(pairKey(kindKept, next.number, k.seq), pair(k.mode, k.value))
		if k.selector != 0 {
			w.putLateWait(next, k.seq, lateWait{selector: k.selector, after: k.value})
		}
		if k.child == 0 {
			continue
		}
		if err := w.continueChild(next, k); err != nil {
			return err
		}
	}
	return nil
}

// continueChild lets a child of the earlier run go on.
func (w *work) continueChild(parent *run, k *keptWork) error {
	child, err := w.run(k.child)
	if k.retry == nil && err == nil {
		child, err = w.chain(k.child)
	}
	if err != nil {
		return err
	}
	planned := child != nil && child.seq == k.seq && child.next == 0 && (child.status == statusRunning) == (k.retry == nil)
	if planned {
		if planned, err = w.madeBeforeReset(child, parent); err != nil {
			return err
		}
	}
	if !planned {
		return event.Errorf(event.CodeRevisionConflict, "child %d of run %s has changed since the retry was planned", k.seq, parent.id)
	}
	if k.retry != nil {
		due := int64(0)
		if k.mode == keptUnbegun {
			due = later(w.now(), maxDuration) // until the code tells its delay
		}
		if child, err = w.replace(*k.retry, due); err != nil {
			return err
		}
	}
	if k.mode == keptAfresh {
		return w.disown(child) // it only finishes its cleanup
	}
	if err := parent.opens(); err != nil {
		return err
	}
	return w.adopt(parent, k.seq, child, k.onClose)
}

// askAgain executes a record by which the code asks for work that a retry has kept. It reports false
// for any other record.
func (w *work) askAgain(r *run, o *record) (bool, error) {
	switch o.do {
	case doSetTimer, doAwaitEvent, doStartChild, doSendRequest, doSend:
	default:
		if string(o.kind) == workflows.KindStepCompleted || string(o.kind) == workflows.KindStepFailed {
			w.lateEvent = 0 // the next wait may be that of the retried step's branch, which is not late
		}
		return false, nil
	}
	key := pairKey(kindKept, r.number, numberOf(o.data, "seq"))
	row, err := w.tx.Get(key)
	if row == nil || err != nil {
		return false, err
	}
	mode, value, err := parsePair(row, "work that a retry has kept")
	if err != nil {
		return false, err
	}
	w.tx.Delete(key)
	switch {
	case mode == keptTimer && o.do == doSetTimer:
		return true, command(w, r, o, decodeSetTimer, func(w *work, r *run, c setTimer) error {
			c.after = max(int64(value)-w.now(), 0)
			return w.setStepTimer(r, c)
		})
	case mode == keptWait && o.do == doAwaitEvent:
		return true, command(w, r, o, decodeAwaitEvent, func(w *work, r *run, c awaitEvent) error {
			c.after = max(c.after, value)
			return w.awaitEvent(r, c)
		})
	case mode == keptUnbegun && o.do == doStartChild:
		return true, command(w, r, o, decodeStartChild, func(w *work, r *run, c startChild) error {
			return w.beginChild(r, c.seq, later(int64(value), c.start.delay))
		})
	case mode == keptAfresh && o.do == doStartChild:
		return true, w.askChild(r, o.command, true)
	}
	return mode == keptAsIs, nil
}

// beginChild sets the time at which a delayed child begins.
func (w *work) beginChild(r *run, seq uint64, due int64) error {
	row, err := w.tx.Get(pairKey(kindChild, r.number, seq))
	if row == nil || err != nil {
		return err // it has ended
	}
	number, _, err := parsePair(row, "child of a run")
	if err != nil {
		return err
	}
	child, err := w.run(number)
	if err != nil || child == nil || !child.is(flagDelayed) || child.queued() {
		return err
	}
	if err := w.cancelOwnTimer(child); err != nil {
		return err
	}
	return w.beginAt(child, max(due, 1))
}

// clearKept deletes the rows that a retry has made for a run that ends.
func (w *work) clearKept(r *run) error {
	if !r.marked(markRetried) {
		return nil
	}
	for _, kind := range [...]byte{kindKept, kindNextChild, kindLateWait, kindNextWait, kindCutSpawn} {
		lo, hi := pairsOf(kind, r.number)
		keys, err := w.keysIn(lo, hi, math.MaxInt)
		if err != nil {
			return err
		}
		for _, key := range keys {
			w.tx.Delete(key)
		}
	}
	return nil
}

// retryNeeds reports whether an unconsumed entry is the only trace of an outcome, which a retry must not lose.
func (w *work) retryNeeds(e *entry) bool {
	switch string(e.kind) {
	case workflows.KindSendFailed, workflows.KindSendCompleted, workflows.KindStepResolved:
		return w.tx.Feature() >= feature.RetryContinues && len(e.data) < event.MaxDataBytes-100 // with its kind around it
	}
	return false
}

// restoreAttributes undoes the changes after a cut. A value that the workflow no longer allows is removed.
func (w *work) restoreAttributes(r *run, kept *details, text []byte) error {
	d, _, err := w.definition(r.typ)
	members(text, func(member, given jsonValue) {
		name := member.text()
		delete(kept.attributes, name)
		typ, declared := d.attribute(name)
		if v, err := typ.value(name, given, w.exactNumbers()); declared && err == nil && v != nil {
			if kept.attributes == nil {
				kept.attributes = map[string]value{}
			}
			kept.attributes[name] = v
		}
	})
	if err != nil || len(d.keyAttribute) == 0 || member(text, string(d.keyAttribute)).kind == 0 {
		return err
	}
	c, err := w.chainClaim(r)
	if c == nil || err != nil || bytes.Equal(c.key, keyOf(kept.attributes[string(d.keyAttribute)])) {
		return err
	}
	return w.release(c) // the run asks again when it begins
}

// resumer is an Ender that wants to know when a scheduled run that had ended goes on, as a new chain.
type resumer interface {
	RunResumed(tx *core.Tx, id string, number uint64) error
}

func (w *work) tellResumed(r *run) error {
	for _, e := range w.m.enders {
		if told, ok := e.(resumer); ok {
			if err := told.RunResumed(w.tx.In(e.Name()), string(r.id), r.first); err != nil {
				return err
			}
		}
	}
	return nil
}
