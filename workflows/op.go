package workflows

import (
	"encoding/json"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/unfinished"
)

type opKind uint8

const (
	opStep opKind = iota
	opTimer
	opRequest
	opEvent
	opChild
	opLocal // a coroutine of the run; it has no number
	opSend  // a start, a signal or a delayed event
)

// op is something that the code asked for, until it is done and after.
//
//	step     asked ─▶ (result) done
//	           ▲ └──▶ backoff ─ timer ─┐    └─▶ blocked ─ retry.requested ─┐
//	           └───────────────────────┘◀──────────────────────────────────┘
//	         in each state a person may give it its result: done
//	request  asked (sent) ─▶ done, or backoff as above and sent again
//	others   asked ─▶ done
//
// Of many steps some are queued before they are asked for, see turns.go. A step with a queue waits for
// a permit before each attempt, see permit.go.
type op struct {
	m     *machine
	scope *scope
	kind  opKind
	state opState
	seq   uint64
	name  string
	data  *callData // nil: it has no hash, or is done

	done     bool
	canceled bool
	spared   bool // of a child: see machine.spares
	timedOut bool // WithHardTimeout or an SDK's timeout has canceled it
	phase    int  // of its end, see arrivals
	result   json.RawMessage
	value    any // in the place of the result, of opEvent and opLocal
	err      error
	then     func() // called when it is done
	opened   asked
	closing  Command // of a child that was asked to end
	// failure is the failure that err reports, of a step, a child or a coroutine; nil: none.
	failure *callFailure
	// awaited: code has waited for it. lostRace: the last such wait has ended without it.
	awaited, lostRace bool

	// Of steps and requests.
	begun   bool      // of a step: its turn has come
	attempt int       // from 1
	asked   time.Time // when the first was
	step    *stepCall
	// heartbeat are the details of the last heartbeat, for the next attempt; nil: none.
	heartbeat json.RawMessage
	request   *requestCall
	// blockedBy is why a step blocks the run.
	blockedBy *Error
	// lost: its step.started is of the past, so that some worker may have run it.
	lost bool
	// suspicion is about the workers that a step has lost.
	suspicion suspicion
	// retriedAt is the retry that forgets its failure; 0: none does.
	retriedAt event.Revision
	// claims: the step has a permit, or waits for one.
	claims bool
	// inputRecorded: the history has the step's input. replayed: its result came from the history.
	inputRecorded, replayed bool
}

type opState uint8

const (
	opAsked opState = iota
	opBackoff
	opBlocked
	opQueued
	opPermit
)

// resolve ends an op.
func (o *op) resolve(result json.RawMessage, err error) {
	if o.done {
		return
	}
	if o.kind == opStep && o.state == opAsked {
		o.m.underway--
	}
	o.done, o.result, o.err = true, result, err
	o.data = nil
	if o.kind == opStep && err != nil {
		o.m.noteStepError(o, err)
	}
	if o.kind == opStep && err != nil && !o.canceled && !o.lostRace {
		o.m.noteFailure(o, unfinished.StepFailureUnread, err)
	}
	if failed := o.m.inputs.protection.failed; failed != nil && err != nil {
		failed[o.seq] = true
	}
	o.phase = o.m.arrivals.phase()
	o.m.arrivals.resolved = max(o.m.arrivals.resolved, o.phase)
	delete(o.m.ops, o.seq)
	o.m.leaveTurn(o)
	o.freeInput()
	if o.then != nil {
		o.then()
	}
}

// cancel ends an op whose scope was canceled. A step that is under way and a child are
// asked to end: how they did is still to be known.
func (o *op) cancel(why *Error) {
	o.canceled = true
	m := o.m
	switch {
	case o.state == opBackoff:
		m.emitSeq(KindTimerCanceled, o.seq, CancelTimer{o.seq})
		o.resolve(nil, why)
	case o.state == opBlocked, o.state == opQueued:
		o.resolve(nil, why)
	case o.state == opPermit:
		m.dropPermit(o)
		o.resolve(nil, why)
	case o.kind == opStep:
		m.todo = append(m.todo, o)
	case o.kind == opTimer:
		m.emitSeq(KindTimerCanceled, o.seq, CancelTimer{o.seq})
		o.resolve(nil, why)
	case o.kind == opRequest:
		m.emitSeq(KindRequestDropped, o.seq, DropRequest{o.seq})
		o.resolve(nil, why)
	case o.kind == opEvent:
		m.emitSeq(KindEventDropped, o.seq, DropEvent{o.seq})
		o.resolve(nil, why)
	case o.kind == opChild:
		o.closing = CancelChild{o.seq, note(why.Message)}
		m.emitSeq(KindChildCanceled, o.seq, o.closing)
	}
}

// ask adds a step to those that a worker has to begin.
func (o *op) ask() {
	o.state = opAsked
	o.m.underway++
	o.m.call.saw = o.m.call.saw || o.m.call.looked
	o.m.todo = append(o.m.todo, o)
}

// leaveAsked is for a step that waits for something else than a worker.
func (o *op) leaveAsked(state opState) {
	if o.kind == opStep && o.state == opAsked {
		o.m.underway--
	}
	o.state = state
}

// block is for a step that waits for a person.
func (o *op) block(why *Error) {
	o.blockedBy = why
	o.leaveAsked(opBlocked)
}

func (m *machine) emitSeq(kind string, seq uint64, do Command) {
	m.emit(kind, appendSeq(nil, seq), do)
}
