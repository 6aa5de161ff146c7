package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// Ender is a state machine that is told of the ends of runs, to go on where one of its own
// was awaited.
type Ender interface {
	// Name is that of the state machine.
	Name() string
	// RunEnded is called in apply, with the Ender's own table, when a run has ended that no
	// other continues; number is that of the first of its chain. An error stops the node.
	RunEnded(tx *core.Tx, number uint64) error
}

// Tell makes an Ender known, before the node is opened.
func (m *Machine) Tell(e Ender) { m.enders = append(m.enders, e) }

// CheckStart checks an edri.v1.StartRun that may be without an id.
func (m *Machine) CheckStart(body []byte) error {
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

// StartIn starts a run in the transaction of another machine; id is that of a run whose
// start has none, and scheduled the time for which it is started. number names its chain, 0: a
// run of the id was under way, and is used. position is that of its first event. An
// *event.Error says that nothing was started.
func (m *Machine) StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error) {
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

// CancelIn asks the last run of a chain to end, and reports whether it has ended. It leaves the run
// alone unless tx has the right to start runs of its workflow.
func (m *Machine) CancelIn(tx *core.Tx, number uint64) (ended bool, err error) {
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
