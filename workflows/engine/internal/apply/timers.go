package apply

import (
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/runtimers"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

// Fire implements timers.Owner.
func (m *Machine) Fire(tx *core.Tx, t timers.Timer, payload []byte) error {
	if len(payload) == 0 {
		return fmt.Errorf("%w: timer of a workflow without payload", core.ErrUndecodable)
	}
	return m.within(tx, func(x *execution) error { return x.fire(payload[0], payload[1:]) })
}

func (x *execution) fire(kind byte, payload []byte) error {
	switch kind {
	case runtimers.Match, runtimers.Stamped:
		return x.waits.MatchOn(kind, payload)
	case runtimers.Queue, runtimers.Key:
		return x.permits.Woken(kind, payload)
	case runtimers.Wake:
		return x.answerWaker().wake(payload)
	}
	number, seq, err := rows.ParsePair(payload, "payload of a timer")
	if err != nil {
		return err
	}
	r, err := x.runs.Run(number)
	if err != nil {
		return err
	}
	switch kind {
	case runtimers.Step:
		if err := waits.BeforeTimer(x.tx, r); err != nil {
			return err
		}
		return runtimers.StepFired(x.tx, r, number, seq)
	case runtimers.Claim:
		return x.permits.ClaimTimerFired(r, number, seq)
	case runtimers.Delay:
		return x.begin(r)
	case runtimers.Timeout:
		return x.timeOut(r)
	case runtimers.Close:
		return x.closeChildren(number)
	case runtimers.Forget:
		return x.forgetter().expire(r)
	case runtimers.Void:
		return x.carrier().removeVoid(number)
	case runtimers.DropKeys:
		return x.permits.DropKeys(number)
	}
	return fmt.Errorf("%w: timer of a workflow of kind %q", core.ErrUndecodable, kind)
}

func (x *execution) setStepTimer(r *rows.Run, c runop.SetTimer) error {
	key := rows.PairKey(rows.KindTimer, r.Number, c.Seq)
	if row, err := x.tx.Get(key); err != nil {
		return err
	} else if row != nil || c.Seq == 0 {
		return event.Errorf(event.CodeInvalid, "set_timer: run %s has a timer of sequence number %d", r.Name(), c.Seq)
	}
	x.tx.Put(key, x.timers.Set(rows.Later(rows.Now(x.tx), c.After), runtimers.Step, r.Number, c.Seq))
	return r.Opens()
}

func (x *execution) cancelStepTimer(r *rows.Run, seq uint64) error {
	key := rows.PairKey(rows.KindTimer, r.Number, seq)
	row, err := x.tx.Get(key)
	if row == nil || err != nil {
		return err // The timer has already fired.
	}
	if err := x.timers.Cancel(row); err != nil {
		return err
	}
	x.tx.Delete(key)
	r.Open--
	return nil
}
