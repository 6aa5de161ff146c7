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
func (x *execution) continueWork(next *run, p *retryPlan) error {
	next.marks |= markRetried
	if p.flags&planNewRules != 0 {
		next.marks |= markForgets
	}
	next.set(flagCanceling, p.flags&planCanceling != 0)
	for _, e := range p.entries {
		actor := ""
		if string(e.kind) == workflows.KindStepResolved {
			actor = x.tx.Actor()
		}
		deliverFrom(x.tx, actor, next, string(e.kind), clone(e.data))
	}
	for i := range p.work {
		k := &p.work[i]
		x.tx.Put(pairKey(kindKept, next.number, k.seq), pair(k.mode, k.value))
		if k.selector != 0 {
			putLateWait(x.tx, next, k.seq, lateWait{selector: k.selector, after: k.value})
		}
		if k.child == 0 {
			continue
		}
		if err := x.continueChild(next, k); err != nil {
			return err
		}
	}
	return nil
}

// continueChild lets a child of the earlier run go on.
func (x *execution) continueChild(parent *run, k *keptWork) error {
	child, err := x.Run(k.child)
	if k.retry == nil && err == nil {
		child, err = x.Chain(k.child)
	}
	if err != nil {
		return err
	}
	planned := child != nil && child.seq == k.seq && child.next == 0 && (child.status == statusRunning) == (k.retry == nil)
	if planned {
		if planned, err = x.madeBeforeReset(child, parent); err != nil {
			return err
		}
	}
	if !planned {
		return event.Errorf(event.CodeRevisionConflict, "child %d of run %s has changed since the retry was planned", k.seq, parent.id)
	}
	if k.retry != nil {
		due := int64(0)
		if k.mode == keptUnbegun {
			due = later(entryTime(x.tx), maxDuration) // until the code tells its delay
		}
		if child, err = x.replace(*k.retry, due); err != nil {
			return err
		}
	}
	if k.mode == keptAfresh {
		return disown(x.tx, child) // it only finishes its cleanup
	}
	if err := parent.opens(); err != nil {
		return err
	}
	return adopt(x.tx, parent, k.seq, child, k.onClose)
}

// askAgain executes a record by which the code asks for work that a retry has kept. It reports false
// for any other record.
func (x *execution) askAgain(r *run, o *record) (bool, error) {
	switch o.do {
	case doSetTimer, doAwaitEvent, doStartChild, doSendRequest, doSend:
	default:
		if string(o.kind) == workflows.KindStepCompleted || string(o.kind) == workflows.KindStepFailed {
			x.waits.forgetLateEvent() // the next wait may be that of the retried step's branch, which is not late
		}
		return false, nil
	}
	key := pairKey(kindKept, r.number, numberOf(o.data, "seq"))
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return false, err
	}
	mode, value, err := parsePair(row, "work that a retry has kept")
	if err != nil {
		return false, err
	}
	x.tx.Delete(key)
	switch {
	case mode == keptTimer && o.do == doSetTimer:
		return true, command(x, r, o, decodeSetTimer, func(x *execution, r *run, c setTimer) error {
			c.after = max(int64(value)-entryTime(x.tx), 0)
			return x.setStepTimer(r, c)
		})
	case mode == keptWait && o.do == doAwaitEvent:
		return true, command(x, r, o, decodeAwaitEvent, func(x *execution, r *run, c awaitEvent) error {
			c.after = max(c.after, value)
			return openWait(x.tx, r, c)
		})
	case mode == keptUnbegun && o.do == doStartChild:
		return true, command(x, r, o, decodeStartChild, func(x *execution, r *run, c startChild) error {
			return x.beginChild(r, c.seq, later(int64(value), c.start.delay))
		})
	case mode == keptAfresh && o.do == doStartChild:
		return true, x.askChild(r, o.command, true)
	}
	return mode == keptAsIs, nil
}

// beginChild sets the time at which a delayed child begins.
func (x *execution) beginChild(r *run, seq uint64, due int64) error {
	row, err := x.tx.Get(pairKey(kindChild, r.number, seq))
	if row == nil || err != nil {
		return err // it has ended
	}
	number, _, err := parsePair(row, "child of a run")
	if err != nil {
		return err
	}
	child, err := x.Run(number)
	if err != nil || child == nil || !child.is(flagDelayed) || child.queued() {
		return err
	}
	if err := x.timers.cancelOwnTimer(child); err != nil {
		return err
	}
	return x.beginAt(child, max(due, 1))
}

// clearKept deletes the rows that a retry has made for a run that ends.
func clearKept(tx *core.Tx, r *run) error {
	if !r.marked(markRetried) {
		return nil
	}
	for _, kind := range [...]byte{kindKept, kindNextChild, kindLateWait, kindNextWait, kindCutSpawn} {
		lo, hi := pairsOf(kind, r.number)
		keys, err := keysIn(tx, lo, hi, math.MaxInt)
		if err != nil {
			return err
		}
		for _, key := range keys {
			tx.Delete(key)
		}
	}
	return nil
}

// retryNeeds reports whether an unconsumed entry is the only trace of an outcome, which a retry must not lose.
func retryNeeds(tx *core.Tx, e *entry) bool {
	switch string(e.kind) {
	case workflows.KindSendFailed, workflows.KindSendCompleted, workflows.KindStepResolved:
		return tx.Feature() >= feature.RetryContinues && len(e.data) < event.MaxDataBytes-100 // with its kind around it
	}
	return false
}

// restoreAttributes undoes the changes after a cut. A value that the workflow no longer allows is removed.
func (x *execution) restoreAttributes(r *run, kept *details, text []byte) error {
	d, _, err := readDefinition(x.tx, r.typ)
	members(text, func(member, given jsonValue) {
		name := member.text()
		delete(kept.attributes, name)
		typ, declared := d.attribute(name)
		if v, err := typ.value(name, given, exactNumbers(x.tx)); declared && err == nil && v != nil {
			if kept.attributes == nil {
				kept.attributes = map[string]value{}
			}
			kept.attributes[name] = v
		}
	})
	if err != nil || len(d.keyAttribute) == 0 || member(text, string(d.keyAttribute)).kind == 0 {
		return err
	}
	c, err := x.permits.chainClaim(r)
	if c == nil || err != nil || bytes.Equal(c.key, keyOf(kept.attributes[string(d.keyAttribute)])) {
		return err
	}
	return x.permits.release(c) // the run asks again when it begins
}

// resumer is an Ender that wants to know when a scheduled run that had ended goes on, as a new chain.
type resumer interface {
	RunResumed(tx *core.Tx, id string, number uint64) error
}

func (x *execution) tellResumed(r *run) error {
	for _, e := range x.m.enders {
		if told, ok := e.(resumer); ok {
			if err := told.RunResumed(x.tx.In(e.Name()), string(r.id), r.first); err != nil {
				return err
			}
		}
	}
	return nil
}
