package attempt

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Slots limit the step functions of a worker. A slot is room for one running step.
type Slots struct {
	tokens    chan struct{} // a semaphore with a token for each slot that is in use
	running   atomic.Int64
	abandoned abandoned
	suspects  suspectGate
}

// NewSlots returns n free slots.
func NewSlots(n int) *Slots {
	s := &Slots{tokens: make(chan struct{}, n)}
	s.abandoned.withoutSlot, s.abandoned.slots = make(chan struct{}, n), make(chan struct{})
	return s
}

// InUse returns the number of slots that are not free.
func (s *Slots) InUse() int { return len(s.tokens) }

// Abandoned returns the number of slots whose step functions no run waits for.
func (s *Slots) Abandoned() int64 { return s.abandoned.withSlot.Load() }

// Running returns the number of step functions that run.
func (s *Slots) Running() int64 { return s.running.Load() }

// These values of task.state say whether an attempt still waits, has begun, or was withdrawn before it began.
const (
	stateWaits int32 = iota // the step waits until the worker has room for it
	stateBegun
	stateWithdrawn
)

// acquire waits for a slot (room for one running step), and then until the step's id is stored. It reports whether the
// step can begin.
func (t *attempt) acquire() bool {
	if t.attached { // the attempt is already running, so take a slot only if one is free
		select {
		case t.worker.Slots.tokens <- struct{}{}:
			t.hasSlot.Store(true)
		default:
		}
		return true
	}
	if !t.awaitSlot() {
		return false
	}
	t.hasSlot.Store(true)
	if !t.awaitStoredID() || !t.state.CompareAndSwap(stateWaits, stateBegun) {
		t.freeSlot()
		return false
	}
	return true
}

func (t *attempt) awaitSlot() bool {
	slots := t.worker.Slots.tokens
	select {
	case slots <- struct{}{}:
		return true
	default:
	}
	t.set.waits.Add(1)
	defer t.set.waits.Add(-1)
	t.began = t.worker.Clock.Now()
	var late, over <-chan time.Time
	if d := t.Call.Options.ScheduleToStart; d > 0 {
		late = time.After(d)
	}
	if d := t.Call.Options.ScheduleToClose; d > 0 {
		over = time.After(t.Asked.Add(d).Sub(t.began))
	}
	var ofAbandoned <-chan struct{}
	if t.Call.Once() {
		ofAbandoned = t.worker.Slots.abandoned.slots
	}
	select {
	case slots <- struct{}{}:
		return true
	case <-ofAbandoned:
		return true
	case <-t.hostStops():
		t.postpone()
	case <-late:
		t.report(nil, run.TimeoutError(machine.TimeoutScheduleToStart))
	case <-over:
		t.report(nil, run.TimeoutError(machine.TimeoutScheduleToClose))
	case <-t.ctx.Done():
		t.report(nil, context.Cause(t.ctx))
	}
	return false
}

// freeSlot makes room for another step on the worker, if this attempt still counts toward Config.Steps.
func (t *attempt) freeSlot() {
	if t.hasSlot.Swap(false) {
		<-t.worker.Slots.tokens
		t.worker.Session.TellLoad()
	}
}

// isMovable reports whether another worker can begin the step instead.
func (t *attempt) isMovable() bool {
	// An at-most-once step cannot move, because the history already records its start. A retry that waits
	// in this worker (task.after) cannot move, because its last failure is not in the history.
	return t.state.Load() != stateBegun && t.After == 0 && !t.Call.Once()
}

// awaitStoredID is called when the attempt has a slot. It asks for the commit of the step's id, and waits for that
// commit. It reports false if the attempt is canceled first.
func (t *attempt) awaitStoredID() bool {
	if t.idStored == nil {
		return true
	}
	t.set.post(func() {
		if t.idStored == t.set.stored {
			t.set.owner.Driver().NeedIDs()
		}
	})
	select {
	case <-t.idStored:
	case <-t.ctx.Done():
	}
	return !t.endsUnbegun()
}
