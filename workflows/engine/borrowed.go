package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// runEnder is a state machine that is told of the ends of runs, to go on where one of its own
// was awaited.
type runEnder interface {
	// Name is that of the state machine.
	Name() string
	// RunEnded is called in apply, with the runEnder's own table, when a run has ended that no
	// other continues; number is that of the first of its chain. An error stops the node.
	RunEnded(tx *core.Tx, number uint64) error
}

// Tell makes an runEnder known, before the node is opened.
func (m *applier) Tell(e runEnder) { m.enders = append(m.enders, e) }

// CheckStart checks an edri.v1.StartRun that may be without an id.
func (m *applier) CheckStart(body []byte) error {
	return check(body, decodeStart, func(o startOp) error {
		if len(o.id) == 0 {
			o.id = []byte("any")
		}
		if o.cause != nil {
			return invalid("cause: each fire of the schedule is the cause of its run; leave it out")
		}
		return checkStart(o)
	})
}

// StartIn implements engine.Machine.StartIn.
func (m *applier) StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error) {
	o, err := decodeStart(clone(body))
	if err != nil {
		return 0, 0, invalid("decode start: %v", err)
	}
	if len(o.id) == 0 {
		o.id = []byte(id)
	}
	if tx.Feature() < feature.ScheduledTime {
		scheduled = 0 // runs did not know it
	}
	err = m.within(tx.In(machineName), func(x *execution) error {
		r, byThis, err := x.start(o, origin{scheduled: scheduled, granted: tx.Granted()})
		if err == nil && byThis {
			number, position = r.first, r.pin
		}
		return err
	})
	return number, position, err
}

// CancelIn implements engine.Machine.CancelIn.
func (m *applier) CancelIn(tx *core.Tx, number uint64) (ended bool, err error) {
	err = m.within(tx.In(machineName), func(x *execution) error {
		r, err := x.Chain(number)
		if err == nil && r != nil && r.status == statusRunning && tx.Granted().Allows(core.Start, core.Workflows, string(r.typ)) {
			err = x.cancelRun(r, []byte("another run of the schedule takes its place"))
		}
		ended = r == nil || r.status != statusRunning
		return err
	})
	return ended, err
}
