package apply

import (
	"errors"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A run's code may start another run, signal a run, or have an event appended later. Such a "send" is executed in the
// commit that stores the run's progress. The run then gets an input that says whether the send has succeeded.

// Delay registers the state machine that appends delayed events. Call it before the node is opened.
func (m *Machine) Delay(by core.Machine) { m.delayer = by.StateMachine() }

func (x *execution) send(r *rows.Run, c runop.Sending) error {
	r.Marks |= rows.MarkNewKinds
	number, err := x.sendOp(r, &c)
	if refused, ok := errors.AsType[*event.Error](err); ok {
		rows.Deliver(x.tx, r, run.KindSendFailed, history.RefusalData(c.Seq, refused))
		return nil
	} else if err != nil {
		return err
	}
	var data jsonwrite.Object
	data.Number("seq", c.Seq)
	if number != 0 {
		data.Number("run", number)
	}
	rows.Deliver(x.tx, r, run.KindSendCompleted, data.Done())
	return nil
}

// sendOp starts a run, signals a run or schedules a delayed event, on behalf of r. It returns the number of the run
// that it has started or signaled. If it returns an *event.Error, nothing was changed.
func (x *execution) sendOp(r *rows.Run, c *runop.Sending) (uint64, error) {
	switch c.Op {
	case ops.StartRun:
		o, _ := runop.DecodeStart(c.Body) // The body was already validated.
		if string(o.ID) == string(r.ID) {
			return 0, event.Errorf(event.CodeExists, "run %s cannot start a run with its own id: let it continue as new", r.Name())
		}
		if len(o.Correlation) == 0 {
			o.Correlation = r.Correlated()
		}
		other, err := x.spawn(r, c.Seq, o)
		if err != nil {
			return 0, err
		}
		return other.Number, nil
	case ops.SignalRun:
		o, _ := runop.DecodeSignalRun(c.Body)
		other, err := x.runs.find(o.Target)
		// A missing run and a forbidden run give the same error, so the error reveals nothing about other workflows.
		if event.CodeOf(err) == event.CodeNotFound || err == nil && !x.tx.Granted().Allows(core.Signal, core.Workflows, string(other.Type)) {
			err = event.Errorf(event.CodeNotFound, "there is no run %s that this worker may signal", o.ID)
		}
		if err == nil {
			_, err = x.signal(o)
		}
		if err != nil {
			return 0, err
		}
		return other.Number, nil
	}
	_, err := x.m.delayer.Apply(x.tx.In(x.m.delayer.Name), c.Op, c.Body)
	return 0, err
}
