package apply

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Ender is a state machine that is notified when runs end, such as the scheduler, which waits for its own runs.
type Ender interface {
	// Name returns the name of the state machine.
	Name() string
	// RunEnded is called in the commit in which a run ends without a successor. tx uses the Ender's own table. The
	// number identifies the run that was first started, before any continue-as-new or reset. An error stops the node.
	RunEnded(tx *core.Tx, number uint64) error
}

// Tell registers a state machine that is notified when runs end. Call Tell before the node is opened.
func (m *Machine) Tell(e Ender) { m.enders = append(m.enders, e) }

// CheckStart validates the encoded edri.v1.StartRun of a schedule. The run id may be empty.
func (m *Machine) CheckStart(body []byte) error {
	return runop.DecodeAndCheck(body, runop.DecodeStart, func(o runop.Start) error {
		if len(o.ID) == 0 {
			o.ID = []byte("any")
		}
		if o.Cause != nil {
			return check.Invalid("cause: each fire of the schedule is the cause of its run; leave it out")
		}
		return runop.CheckStart(o)
	})
}

// StartIn starts a run in the transaction of another state machine. See engine.Machine.StartIn for the details.
func (m *Machine) StartIn(tx *core.Tx, body []byte, id string, scheduled int64) (number uint64, position event.Position, err error) {
	o, err := runop.DecodeStart(rows.Clone(body))
	if err != nil {
		return 0, 0, check.Invalid("decode start: %v", err)
	}
	if len(o.ID) == 0 {
		o.ID = []byte(id)
	}
	if tx.Feature() < feature.ScheduledTime {
		scheduled = 0 // Below this feature level, runs do not store their scheduled time.
	}
	err = m.within(tx.In(rows.Table), func(x *execution) error {
		r, byThis, err := x.start(o, origin{scheduled: scheduled, granted: tx.Granted()})
		if err == nil && byThis {
			number, position = r.First, r.Pin
		}
		return err
	})
	return number, position, err
}

// CancelIn cancels a run in the transaction of another state machine. See engine.Machine.CancelIn for the details.
func (m *Machine) CancelIn(tx *core.Tx, number uint64) (ended bool, err error) {
	err = m.within(tx.In(rows.Table), func(x *execution) error {
		r, err := x.Chain(number)
		if err == nil && r != nil && r.Status == rows.StatusRunning && tx.Granted().Allows(core.Start, core.Workflows, string(r.Type)) {
			err = x.cancelRun(r, []byte("another run of the schedule takes its place"))
		}
		ended = r == nil || r.Status != rows.StatusRunning
		return err
	})
	return ended, err
}
