package engine

import (
	"cmp"
	"errors"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// maxOpen is how many timers, requests, events and children a run may wait for at a time.
const maxOpen = 2000

// advance executes advance_run. It fails if another advance came first, the run has ended or was
// moved, a limit is broken, or an end misses entries that the code must see first (strict.go).
func (x *execution) advance(o advanceOp) ([]byte, error) {
	result, err := x.advanceRun(o)
	return result, refuses(o.id, err)
}

// refuses says of an error that it is the advance of a run that is refused, by the stream of
// its history: the worker must not take it for that of the effects in the same commit.
func refuses(id []byte, err error) error {
	if refused, ok := errors.AsType[*event.Error](err); ok && refused.Stream == "" {
		refused.Stream = workflows.HistoryStream(string(id))
	}
	return err
}

func (x *execution) advanceRun(o advanceOp) ([]byte, error) {
	r, err := x.find(o.target)
	if err != nil {
		return nil, err
	}
	switch {
	case r.advance == o.advance && r.nonce == o.nonce:
		return advanced(r), nil // it is known already
	case r.status != statusRunning:
		return nil, event.Errorf(event.CodeRunEnded, "run %s has ended: %s", r.name(), r.status)
	case r.advance+1 != o.advance:
		return nil, event.Errorf(event.CodeRevisionConflict, "run %s has come to advance %d; %d does not follow", r.name(), r.advance, o.advance)
	}
	if o.version != 0 && o.version != r.version {
		return nil, event.Errorf(event.CodeRevisionConflict, "run %s begins with version %d, and not %d", r.name(), r.version, o.version)
	}
	if err := refuseUnseen(x.tx, r, &o); err != nil {
		return nil, err
	}
	if err := takeRules(r, o.rules); err != nil {
		return nil, err
	}
	if err := cmp.Or(countUnread(x.tx, r, &o), takeUnfinished(x.tx, r, &o)); err != nil {
		return nil, err
	}
	r.advance, r.nonce, r.dirty, r.came = o.advance, o.nonce, true, r.last
	r.marks &= markKept
	x.trace = o.trace
	x.waits.forgetLateEvent()
	r.set(flagBusy, o.busy)
	r.unreceived, r.unreceivedBytes, r.signals = o.unreceived, o.unreceivedBytes, o.signals
	for i := range o.records {
		if err := x.advanceBy(r, &o.records[i]); err != nil {
			return nil, err
		}
	}
	if len(o.carry) > 0 {
		if err := x.carry(r, o.carry, o.carryFrom); err != nil {
			return nil, err
		}
	}
	if o.block != nil && r.status == statusRunning {
		err = x.setPaused(r, workflows.KindPaused, true, o.block.reason, o.block.details)
		r.set(flagBlocked, true)
	}
	return advanced(r), err
}

func (x *execution) advanceBy(r *run, o *record) error {
	if r.status != statusRunning {
		return event.Errorf(event.CodeInvalid, "records: there is one after the end")
	}
	if o.entry != 0 {
		if err := x.waits.passLateEvent(r, o.entry); err != nil {
			return err
		}
		return x.consume(r, o)
	}
	if o.do == doEnd {
		return x.endOp(r, o)
	}
	if r.events >= maxEvents {
		return event.Errorf(event.CodeQuotaExceeded, "run %s has a history of %d events, the most there may be: let it continue as new", r.name(), r.events)
	}
	if err := x.recordWith(r, string(o.kind), o.time, clone(o.data), callsAttribute(o)); err != nil {
		return err
	}
	if err := x.noteStep(r, o); err != nil {
		return err
	}
	if kind := string(o.kind); r.marked(markNewKinds) && (kind == workflows.KindStepCompleted || kind == workflows.KindStepFailed) {
		if err := x.permits.dropPermit(r, numberOf(o.data, "seq")); err != nil {
			return err
		}
	}
	if r.marked(markRetried) {
		if kept, err := x.askAgain(r, o); kept || err != nil {
			return err
		}
	}
	return x.do(r, o)
}

// consume makes the next entry a part of the history.
func (x *execution) consume(r *run, o *record) error {
	if o.entry != r.read+1 || !r.unread() {
		return event.Errorf(event.CodeInvalid, "records: entry %d of run %s is not the next; it has consumed %d of %d", o.entry, r.name(), r.read, r.last)
	}
	key := r.readNext()
	e, err := readEntry(x.tx, key)
	if err != nil {
		return err
	}
	if string(e.kind) == workflows.KindUpdate && defers(x.tx, o.reject) {
		return nil
	}
	removeEntry(x.tx, r, key, &e)
	if len(o.reject) > 0 && string(e.kind) == workflows.KindPermitGranted {
		return x.permits.rejectGrant(r, &e)
	}
	if len(o.reject) > 0 {
		id, ok := updateID(&e)
		if !ok {
			return event.Errorf(event.CodeInvalid, "records: entry %d is no update, and cannot be rejected", o.entry)
		}
		return answerUpdate(x.tx, r, id, outcome{failure: clone(o.reject)})
	}
	if r.events >= maxEvents {
		return event.Errorf(event.CodeQuotaExceeded, "run %s has a history of %d events, the most there may be: let it continue as new", r.name(), r.events)
	}
	if string(e.kind) == workflows.KindStepResolved {
		x.tx.Note(noteStep{number: r.number, seq: numberOf(e.data, "seq")})
		if err := dropFailing(x.tx, r, numberOf(e.data, "seq")); err != nil {
			return err
		}
	}
	return x.recordAs(actorOf(x.tx, &e), r, string(e.kind), e.time, e.data, callsAttribute(o))
}

// do executes the command of a record.
func (x *execution) do(r *run, o *record) error {
	switch o.do {
	case doNothing:
		return nil
	case doCancelTimer:
		return x.cancelStepTimer(r, o.seq)
	case doDropRequest:
		return x.calls.dropRequest(r, o.seq)
	case doDropEvent:
		return cmp.Or(dropLateWait(x.tx, r, o.seq), dropAwait(x.tx, r, o.seq))
	case doDropPermit:
		return x.permits.dropPermit(r, o.seq)
	case doAskPermit:
		return command(x, r, o, decodeAskPermit, func(x *execution, r *run, c askPermit) error { return x.permits.askPermit(r, c, o.data) })
	case doSend:
		return command(x, r, o, decodeSending, (*execution).send)
	case doSetAttributes:
		return changeAttributes(x.tx, r, o.command)
	case doSetTimer:
		return command(x, r, o, decodeSetTimer, (*execution).setStepTimer)
	case doSendRequest:
		return command(x, r, o, decodeSendRequest, func(x *execution, r *run, c sendRequest) error { return x.calls.sendRequest(r, c) })
	case doAwaitEvent:
		return command(x, r, o, decodeAwaitEvent, func(x *execution, r *run, c awaitEvent) error { return x.waits.awaitNext(r, c, o.data) })
	case doStartChild:
		return x.askChild(r, o.command, false)
	case doCancelChild:
		return command(x, r, o, decodeCancelChild, (*execution).cancelChild)
	case doFinishUpdate:
		return command(x, r, o, decodeFinishUpdate, func(x *execution, r *run, c finishUpdate) error {
			return answerUpdate(x.tx, r, c.id, outcome{result: c.result, failure: c.failure})
		})
	}
	return fmt.Errorf("a record does %d", o.do)
}

// command decodes the command of a record, which Check has seen, and executes it.
func command[T any](x *execution, r *run, o *record, decode func([]byte) (T, error), execute func(*execution, *run, T) error) error {
	c, err := decode(o.command)
	if err != nil {
		return fmt.Errorf("a record does %d: %v", o.do, err)
	}
	return execute(x, r, c)
}

// opens counts one more thing that the run waits for.
func (r *run) opens() error {
	if r.open >= maxOpen {
		return event.Errorf(event.CodeQuotaExceeded, "run %s waits for %d timers, requests, events and children, the most there may be", r.name(), r.open)
	}
	r.open++
	return nil
}

func (x *execution) setStepTimer(r *run, c setTimer) error {
	key := pairKey(kindTimer, r.number, c.seq)
	if row, err := x.tx.Get(key); err != nil {
		return err
	} else if row != nil || c.seq == 0 {
		return event.Errorf(event.CodeInvalid, "set_timer: run %s has a timer of sequence number %d", r.name(), c.seq)
	}
	x.tx.Put(key, x.timers.setTimer(later(entryTime(x.tx), c.after), timerStep, r.number, c.seq))
	return r.opens()
}

func (x *execution) cancelStepTimer(r *run, seq uint64) error {
	key := pairKey(kindTimer, r.number, seq)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return err // it has fired
	}
	if err := x.timers.cancelTimer(row); err != nil {
		return err
	}
	x.tx.Delete(key)
	r.open--
	return nil
}

// timerFired delivers a timer. Its row goes, as the table's has.
func timerFired(tx *core.Tx, r *run, number, seq uint64) error {
	tx.Delete(pairKey(kindTimer, number, seq))
	if r == nil || r.status != statusRunning {
		return fmt.Errorf("%w: timer of run %d, which has ended", errRow, number)
	}
	r.open--
	deliverFrom(tx, tx.Actor(), r, workflows.KindTimerFired, seqData(seq)) // a person may end a backoff
	return nil
}

func (t *callTable) sendRequest(r *run, c sendRequest) error {
	if row, err := t.tx.Get(pairKey(kindRequest, r.number, c.seq)); err != nil {
		return err
	} else if row != nil {
		return event.Errorf(event.CodeInvalid, "send_request: run %s has a request of sequence number %d", r.name(), c.seq)
	}
	position, err := t.sendAttempt(r, &c)
	if err != nil {
		return err
	}
	t.tx.Put(pairKey(kindRequest, r.number, c.seq), pair(uint64(position), 0))
	t.tx.Put(numberKey(kindPosition, uint64(position)), pair(r.number, c.seq))
	return r.opens()
}

func (t *callTable) dropRequest(r *run, seq uint64) error {
	key := pairKey(kindRequest, r.number, seq)
	row, err := t.tx.Get(key)
	if row == nil || err != nil {
		return err // it has its response
	}
	position, _, err := parsePair(row, "request of a run")
	if err != nil {
		return err
	}
	t.tx.Delete(key)
	t.tx.Delete(numberKey(kindPosition, position))
	r.open--
	if err := t.adoptRequest(r, seq, event.Position(position)); err != nil {
		return err
	}
	return t.requests.CancelIn(t.tx, event.Position(position))
}
