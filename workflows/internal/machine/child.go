package machine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// ChildOptions say how a child run is started. The zero ChildOptions are the defaults. Invalid
// options fail the child, with ErrorInvalid or ErrorTooLarge.
type ChildOptions struct {
	ID    string          // default: a unique ID made from the parent's; at most 200 bytes
	Reuse run.ReusePolicy // whether the ID of an ended run may be used again
	// Conflict says what happens if a run with this ID is in progress. An existing run cannot become a child, so
	// ConflictUse acts like ConflictFail.
	Conflict run.ConflictPolicy
	// OnClose says what happens to the child when its parent ends. If it is empty, CloseDefault applies.
	// A run with older rules applies CloseTerminate instead.
	OnClose run.ClosePolicy
	// Delay is how long the child waits before it begins. Timeout is how long it may then take; 0 means no limit.
	// Each can be at most 100 years.
	Delay, Timeout time.Duration
	Attributes     map[string]any // searchable values, which the workflow must declare
	Memo           any            // encoded as JSON; at most 32 KiB
	Priority       int            // priority in queues; 0 means this run's priority
}

// StartChild starts a child run, and returns its operation and its ID.
func StartChild(ctx Context, workflow string, in any, with ChildOptions) (_ *Op, id string) {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opChild, workflow)
	id = with.ID
	switch {
	case id != "":
	case with.OnClose == run.CloseAbandon:
		id = m.seeds.lastingIDOf(run.KindChildStarted, o.seq)
	default:
		id = m.seeds.idOf(o.seq)
	}
	if o.done {
		return o, id
	}
	input, err := m.values.encodeSent("input of workflow "+workflow, in, lossless.OwnType)
	start := run.Start{
		ID: id, Type: workflow, Input: input, Reuse: with.Reuse, Conflict: with.Conflict,
		Delay: with.Delay, Timeout: with.Timeout, Attributes: with.Attributes, Priority: with.Priority,
	}
	if err == nil && with.Memo != nil {
		start.Memo, err = m.values.encodeSent("memo of workflow "+workflow, with.Memo, lossless.OwnType)
	}
	if err == nil && with.OnClose != "" && !run.IsChosen(with.OnClose) {
		err = run.Invalid("what becomes of child %s: there is no policy %q", id, with.OnClose)
	}
	if err == nil && !m.replay.recorded(run.KindChildStarted, o.seq) {
		err = m.inheritMemo(&start)
		err = cmp.Or(err, run.CheckStart(&start))
	}
	if err != nil {
		o.resolve(nil, err)
		return o, id
	}
	if m.rules.settles() {
		with.OnClose = cmp.Or(with.OnClose, run.CloseDefault)
	}
	with.OnClose = cmp.Or(with.OnClose, run.CloseTerminate)
	m.calls.identify(o, input, with.ID)
	data := run.MustMarshal(run.ChildRecord{Seq: o.seq, ID: id, Type: workflow, OnClose: with.OnClose, Compensation: o.compensates()})
	m.recorder.emitOpen(o, run.KindChildStarted, data, run.StartChild{Seq: o.seq, Start: start, OnClose: with.OnClose, WaitForID: m.rules.settles()})
	return o, id
}

func (m *Machine) applyChild(in input, c run.ChildEnded) {
	o := m.recorder.find(in, c.Seq, opChild)
	if o == nil {
		return
	}
	if in.kind == run.KindChildCompleted {
		o.resolve(c.Result, nil)
		return
	}
	err := childError(c)
	m.unfinished.noteChildFailure(o, c.Status, err)
	o.resolve(nil, err)
}

// childError says how a child failed.
func childError(c run.ChildEnded) *run.Error { return EndError("child run", c.Status, c.Error) }

// EndError returns the reason why a run did not complete. That is err, or an error made from the status if err is nil.
func EndError(what string, status run.Status, err *run.Error) *run.Error {
	if err != nil {
		return err
	}
	e := &run.Error{Type: run.Anonymous, Message: fmt.Sprintf("the %s is %s", what, status), Final: true}
	switch status {
	case run.Canceled:
		e.Type = run.ErrorCanceled
	case run.Terminated:
		e.Type = run.ErrorTerminated
	case run.TimedOut:
		e.Type = run.ErrorTimeout
		e.Details = json.RawMessage(`{"timeout":"run"}`)
	}
	return e
}

// CancelChild asks a child run to end.
func (o *Op) CancelChild(reason string) {
	o.m.enterChanging()
	if !o.done && !o.canceled {
		o.cancel(run.Cancellation(reason))
	}
}

// inheritMemo copies the fields that Options.Inherit names from this run's memo (its JSON metadata) to the
// memo of a child or a spawned run.
func (m *Machine) inheritMemo(start *run.Start) error {
	members := jsonvalue.Members(m.begun.Memo, m.def.Options.Inherit)
	if len(members) == 0 {
		return nil
	}
	var own map[string]json.RawMessage
	if len(start.Memo) > 0 && json.Unmarshal(start.Memo, &own) != nil {
		return run.Invalid("memo of workflow %s: must be an object, because it inherits members of this run's memo", start.Type)
	}
	maps.Copy(members, own)
	start.Memo = run.MustMarshal(members)
	return nil
}
