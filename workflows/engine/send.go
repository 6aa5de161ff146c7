package engine

import (
	"cmp"
	"errors"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/workflows"
)

// The code of a run may start another run, signal one, or have an event appended later. That happens in the
// commit of its advance, and an entry tells the code how it went.

// Delay makes the machine known that appends events later, before the node is opened.
func (m *applier) Delay(by core.Machine) { m.delayer = by.StateMachine() }

// sending is an edri.v1.RunSend.
type sending struct {
	seq  uint64
	op   uint32 // ops.StartRun, SignalRun or AppendLater
	body []byte
}

func decodeSending(b []byte) (sending, error) {
	var c sending
	f := wire.Walk(b)
	for f.Next() {
		switch {
		case f.Number == 1:
			f.SetUint64(&c.seq)
		case c.op == 0 && (f.Number == ops.StartRun || f.Number == ops.SignalRun || f.Number == ops.AppendLater):
			c.op = f.Number
			f.SetBytes(&c.body)
		default:
			f.Unknown()
		}
	}
	return c, f.Err()
}

// sendings are the operations that go with the kinds of records.
var sendings = map[string]uint32{
	workflows.KindRunStarted: ops.StartRun, workflows.KindSignalSent: ops.SignalRun, workflows.KindEventDelayed: ops.AppendLater,
}

func (a advanceChecker) checkSending(kind []byte, c sending) error {
	switch {
	case c.seq == 0:
		return checkSeq(c.seq)
	case c.op != sendings[string(kind)]:
		return invalid("send: operation %d does not go with %s", c.op, kind)
	case c.op == ops.StartRun:
		return check(c.body, decodeStart, checkStart)
	case c.op == ops.SignalRun:
		return check(c.body, decodeSignalOp, checkSignalOp)
	}
	return a.delayer.Check(c.op, c.body)
}

// rightsToSend returns the rights of a worker whose run sends something. Apply decides about a signal: a run that
// is missing, or of a forbidden workflow, fails only that signal.
func rightsToSend(delayer *core.StateMachine, v *core.View, c *sending) ([]core.Right, error) {
	switch c.op {
	case ops.StartRun:
		o, err := decodeStart(c.body)
		rights, unknown := starts(v, &o, false)
		return rights, cmp.Or(err, unknown)
	case ops.SignalRun:
		o, err := decodeSignalOp(c.body)
		if other, missing := findRun(v, o.target); missing == nil {
			return []core.Right{maySignal(other.typ)}, err
		}
		all := maySignal([]byte("*"))
		all.Unseen = true
		return []core.Right{all}, err
	}
	return delayer.Rights(v, c.op, c.body)
}

func maySignal(typ []byte) core.Right {
	return core.Right{Verb: core.Signal, Object: core.Workflows, Name: string(typ), Deferred: true}
}

// signalsToNewRuns returns the rights to signal the children and other runs that records start.
func signalsToNewRuns(records []record) (rights []core.Right) {
	for i := range records { // check has decoded them
		switch r := &records[i]; r.do {
		case doStartChild:
			c, _ := decodeStartChild(r.command)
			rights = append(rights, maySignal(c.start.typ))
		case doSend:
			if c, _ := decodeSending(r.command); c.op == ops.StartRun {
				o, _ := decodeStart(c.body)
				rights = append(rights, maySignal(o.typ))
			}
		}
	}
	return rights
}

func (x *execution) send(r *run, c sending) error {
	r.marks |= markNewKinds
	number, err := x.sendOp(r, &c)
	if refused, ok := errors.AsType[*event.Error](err); ok {
		deliver(x.tx, r, workflows.KindSendFailed, refusalData(c.seq, refused))
		return nil
	} else if err != nil {
		return err
	}
	var data jsonwrite.Object
	data.Number("seq", c.seq)
	if number != 0 {
		data.Number("run", number)
	}
	deliver(x.tx, r, workflows.KindSendCompleted, data.Done())
	return nil
}

// sendOp returns the number of the other run. An *event.Error says that nothing was changed.
func (x *execution) sendOp(r *run, c *sending) (uint64, error) {
	switch c.op {
	case ops.StartRun:
		o, _ := decodeStart(c.body) // check has seen it
		if string(o.id) == string(r.id) {
			return 0, event.Errorf(event.CodeExists, "run %s cannot start a run with its own id: let it continue as new", r.name())
		}
		if len(o.correlation) == 0 {
			o.correlation = r.correlated()
		}
		other, err := x.spawn(r, c.seq, o)
		if err != nil {
			return 0, err
		}
		return other.number, nil
	case ops.SignalRun:
		o, _ := decodeSignalOp(c.body)
		other, err := x.find(o.target)
		// One error for both, so that it tells nothing about the runs of other workflows.
		if event.CodeOf(err) == event.CodeNotFound || err == nil && !x.tx.Granted().Allows(core.Signal, core.Workflows, string(other.typ)) {
			err = event.Errorf(event.CodeNotFound, "there is no run %s that this worker may signal", o.id)
		}
		if err == nil {
			_, err = x.signal(o)
		}
		if err != nil {
			return 0, err
		}
		return other.number, nil
	}
	_, err := x.m.delayer.Apply(x.tx.In(x.m.delayer.Name), c.op, c.body)
	return 0, err
}
