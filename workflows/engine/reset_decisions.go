package engine

import (
	"bytes"
	"math"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// decisions says what the plan of a retry or a reset knew of people's decisions and of updates. Apply refuses
// the plan if a decision has come since. It is ResetRun.decisions, in protobuf:
//
//	1 always true | 2 dismissed | 3 canceling | 4 repeated reopened | 5 repeated dropped | 6 older
type decisions struct {
	dismissed, canceling bool
	older                bool     // the person accepts that the id has had later runs
	reopened             []string // ids of updates that the new run answers again
	dropped              []string // ids of updates that the new run does not have
}

func (d *decisions) encode() []byte {
	if d == nil {
		return nil
	}
	b := wire.AppendBool(wire.AppendBool(wire.AppendBool(nil, 1, true), 2, d.dismissed), 3, d.canceling)
	for _, id := range d.reopened {
		b = wire.AppendBytes(b, 4, id)
	}
	for _, id := range d.dropped {
		b = wire.AppendBytes(b, 5, id)
	}
	return wire.AppendBool(b, 6, d.older)
}

func decodeDecisions(field *wire.Fields) *decisions {
	var b []byte
	field.SetBytes(&b)
	d := new(decisions)
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
		case f.Number == 2:
			f.SetBool(&d.dismissed)
		case f.Number == 3:
			f.SetBool(&d.canceling)
		case f.Number == 4 && f.WantBytes():
			d.reopened = append(d.reopened, string(f.Bytes))
		case f.Number == 5 && f.WantBytes():
			d.dropped = append(d.dropped, string(f.Bytes))
		case f.Number == 6:
			f.SetBool(&d.older)
		default:
			f.Unknown()
		}
	}
	if len(d.reopened)+len(d.dropped) > maxEvents {
		f.Failf("decisions: has more updates than a run can have")
	}
	field.Fail(f.Err())
	return d
}

// hasDecisions looks at the children too, since any caller can write a plan.
func (o *resetOp) hasDecisions() bool {
	return o.decisions != nil || o.retry != nil && slices.ContainsFunc(o.retry.work, func(k keptWork) bool { return k.retry != nil && k.retry.hasDecisions() })
}

// mayFollow reports whether a repair of r may make the next run of an id whose last run has a number.
func (x *execution) mayFollow(r *run, last uint64, d *decisions) (bool, error) {
	if last == r.number || d == nil || !d.older || r.next != 0 {
		return last == r.number, nil
	}
	later, err := x.Run(last)
	return later != nil && later.status != statusRunning, err
}

// check refuses a plan that is out of date. The node then plans again.
func (d *decisions) check(r *run) error {
	if d != nil && (d.dismissed != r.marked(markDismissed) || d.canceling != r.is(flagCanceling)) {
		return event.Errorf(event.CodeRevisionConflict, "run %s was dismissed or canceled since its repair was planned", r.name())
	}
	return nil
}

// dismissedBy begins the note of a dismissed run.
const dismissedBy = "dismissed by "

// isDismissed also knows a dismissal from below feature.RepairRisks, which has left only its note.
func isDismissed(v *core.View, r *run) (bool, error) {
	if r.marked(markDismissed) || !r.marked(markResolved) {
		return r.marked(markDismissed), nil
	}
	row, err := v.Get(machineName, numberKey(kindDetails, r.number))
	if err != nil {
		return false, err
	}
	d, err := parseDetails(row)
	return bytes.HasPrefix(d.note, []byte(dismissedBy)), err
}

// passUpdates lets the run that repairs r answer a repeated update as r and its chain did.
func passUpdates(tx *core.Tx, r, next *run, d *decisions) error {
	if d == nil {
		return nil
	}
	if err := passUpdateChain(tx, r, next); err != nil || !r.is(flagUpdated) {
		return err
	}
	lo, hi := pairsOf(kindUpdate, r.number)
	keys, err := keysIn(tx, lo, hi, math.MaxInt)
	if err != nil {
		return err
	}
	neverAccepted := failure(workflows.ErrorUnhandled, unanswered)
	for _, key := range keys {
		row, err := tx.Get(key)
		if err != nil {
			return err
		}
		u, err := parseUpdate(clone(row))
		if err != nil {
			return err
		}
		switch id := key[len(lo):]; {
		case slices.Contains(d.reopened, string(id)):
			openUpdate(tx, next, id)
		case slices.Contains(d.dropped, string(id)), !u.done, bytes.Equal(u.failure, neverAccepted):
			// Its caller may send it again.
		default:
			openUpdate(tx, next, id)
			if err := answerUpdate(tx, next, id, u.outcome); err != nil {
				return err
			}
		}
	}
	return nil
}
