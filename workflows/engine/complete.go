package engine

import (
	"cmp"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// completeOp is an edri.v1.CompleteStep.
type completeOp struct {
	target
	step    []byte
	seq     uint64 // 0: the first open step of the name
	outcome        // of the step
	note    []byte
	through uint64 // where the history ended when the step was found to be open; 0: it was not looked for
}

func decodeComplete(b []byte) (completeOp, error) {
	var o completeOp
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case o.field(&f):
		case f.Number == 3:
			f.SetBytes(&o.step)
		case f.Number == 4:
			f.SetUint64(&o.seq)
		case f.Number == 5:
			f.SetBytes(&o.result)
		case f.Number == 6:
			f.SetBytes(&o.failure)
		case f.Number == 7:
			f.SetBytes(&o.note)
		case f.Number == 8:
			f.SetUint64(&o.through)
		default:
			f.Unknown()
		}
	}
	return o, f.Err()
}

func checkComplete(o completeOp) error {
	if (len(o.result) == 0) == (len(o.failure) == 0) {
		return invalid("result and error: one of them is needed")
	}
	if size := 2*len(o.note) + len(o.result) + len(o.failure); size > maxPayload {
		return event.TooLarge("result, error and note in bytes", int64(size), maxPayload)
	}
	return cmp.Or(checkTarget(o.target), event.CheckName("step", o.step), checkNote("note", o.note), checkJSON("result", o.result), checkFailure(o.failure))
}

// checkFailure refuses an error that a worker could not read: it would pause the run.
func checkFailure(b []byte) error {
	if len(b) == 0 {
		return nil
	}
	if err := cmp.Or(checkJSON("error", b), checkMembers("error", b)); err != nil {
		return err
	}
	var err error
	typed := false
	members(b, func(name, v jsonValue) {
		switch text := name.text(); {
		case text == "type" && v.kind == '"':
			typed = v.text() != ""
		case text == "message" && v.kind == '"', text == "details":
		case text == "final" && (string(v.raw) == "true" || string(v.raw) == "false"):
		default:
			err = invalid("error: has a type, a message and details, but no such %+q", text)
		}
	})
	if err == nil && !typed {
		err = invalid("error: its type is missing")
	}
	return err
}

// pausedByStep is the note of a run that is paused because a step has no attempt left: workers say
// so.
const pausedByStep = "step failed"

// complete executes complete_step. A run that failed steps have paused goes on; it is paused again if
// others of them are left.
func (x *execution) complete(o completeOp) ([]byte, error) {
	r, err := x.running(o.target)
	if err != nil {
		return nil, err
	}
	end := uint64(r.history[len(r.history)-1].To)
	switch {
	case isIdle(x.tx, r) && r.queued():
		return nil, event.Errorf(event.CodeCheckFailed, "run %s waits for its permit, and has no step yet", r.name())
	case isIdle(x.tx, r):
		return nil, event.Errorf(event.CodeCheckFailed, "run %s waits for its delay, and has no step yet", r.name())
	case o.through != 0 && o.through != end:
		return nil, &event.Error{
			Code: event.CodeRevisionConflict, Message: "the run has gone on since its open steps were looked at",
			Stream: workflows.HistoryStream(string(r.id)), Expected: event.Expected(o.through), Actual: event.Revision(end),
		}
	}
	var data jsonwrite.Object
	if o.seq != 0 {
		data.Number("seq", o.seq)
	}
	data.Text("name", o.step).JSON("result", o.result).JSON("error", o.failure).Text("reason", o.note)
	if err := deliverMail(x.tx, x.tx.Actor(), r, workflows.KindStepResolved, data.Done()); err != nil {
		return nil, err
	}
	r.marks |= markRepaired
	if !r.is(flagBlocked) {
		return changed(r), nil
	}
	d, err := readDetails(x.tx, r.number)
	if err == nil && string(d.note) == pausedByStep {
		err = x.setPaused(r, workflows.KindResumed, false, o.note, nil)
	}
	return changed(r), err
}
