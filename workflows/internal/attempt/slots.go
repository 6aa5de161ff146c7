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

// These values of attempt.state say whether an attempt still waits, has begun, or was withdrawn before it began.
const (
	stateWaits int32 = iota // the step waits until the worker has room for it
	stateBegun
	stateWithdrawn
)

// acquire waits for a slot (room for one running step), and then until the step's id is stored. It reports whether the
// step can begin.
func (a *attempt) acquire() bool {
	if a.attached { // the attempt is already running, so take a slot only if one is free
		select {
		case a.worker.Slots.tokens <- struct{}{}:
			a.hasSlot.Store(true)
		default:
		}
		return true
	}
	if !a.awaitSlot() {
		return false
	}
	a.hasSlot.Store(true)
	if !a.awaitStoredID() || !a.state.CompareAndSwap(stateWaits, stateBegun) {
		a.freeSlot()
		return false
	}
	return true
}

func (a *attempt) awaitSlot() bool {
	slots := a.worker.Slots.tokens
	select {
	case slots <- struct{}{}:
		return true
	default:
	}
	a.set.waits.Add(1)
	defer a.set.waits.Add(-1)
	a.began = a.worker.Clock.Now()
	var late, over <-chan time.Time
	if d := a.Call.Options.ScheduleToStart; d > 0 {
		late = time.After(d)
	}
	if d := a.Call.Options.ScheduleToClose; d > 0 {
		over = time.After(a.Asked.Add(d).Sub(a.began))
	}
	var ofAbandoned <-chan struct{}
	if a.Call.Once() {
		ofAbandoned = a.worker.Slots.abandoned.slots
	}
	select {
	case slots <- struct{}{}:
		return true
	case <-ofAbandoned:
		return true
	case <-a.hostStops():
		a.postpone()
	case <-late:
		a.report(nil, run.TimeoutError(machine.TimeoutScheduleToStart))
	case <-over:
		a.report(nil, run.TimeoutError(machine.TimeoutScheduleToClose))
	case <-a.ctx.Done():
		a.report(nil, context.Cause(a.ctx))
	}
	return false
}

// freeSlot makes room for another step on the worker, if this attempt still counts toward Config.Steps.
func (a *attempt) freeSlot() {
	if a.hasSlot.Swap(false) {
		<-a.worker.Slots.tokens
		a.worker.Session.TellLoad()
	}
}

// isMovable reports whether another worker can begin the step instead.
func (a *attempt) isMovable() bool {
	// An at-most-once step cannot move, because the history already records its start. A retry that waits
	// in this worker (DueStep.After) cannot move, because its last failure is not in the history.
	return a.state.Load() != stateBegun && a.After == 0 && !a.Call.Once()
}

// awaitStoredID is called when the attempt has a slot. It asks for the commit of the step's id, and waits for that
// commit. It reports false if the attempt is canceled first.
func (a *attempt) awaitStoredID() bool {
	if a.idStored == nil {
		return true
	}
	a.set.post(func() {
		if a.idStored == a.set.stored {
			a.set.owner.Driver().NeedIDs()
		}
	})
	select {
	case <-a.idStored:
	case <-a.ctx.Done():
	}
	return !a.endsUnbegun()
}
