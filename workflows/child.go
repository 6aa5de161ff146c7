package workflows

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

// Child is a run that this run started.
type Child[Out any] struct {
	Future[Out]
	ID string
}

// ChildOptions say how a child run is started. The zero ChildOptions are the defaults. Invalid
// options fail the child, with ErrorInvalid or ErrorTooLarge.
type ChildOptions struct {
	ID    string      // default: a unique ID made from the parent's; at most 200 bytes
	Reuse ReusePolicy // whether the ID of an ended run may be used again
	// Conflict says what happens if a run with this ID is in progress. An existing run cannot become a child, so
	// ConflictUse acts like ConflictFail.
	Conflict ConflictPolicy
	// OnClose says what happens to the child when its parent ends. If it is empty, CloseDefault applies.
	// A run with older rules applies CloseTerminate instead.
	OnClose ClosePolicy
	// Delay is how long the child waits before it begins. Timeout is how long it may then take; 0 means no limit.
	// Each can be at most 100 years.
	Delay, Timeout time.Duration
	Attributes     map[string]any // searchable values, which the workflow must declare
	Memo           any            // encoded as JSON; at most 32 KiB
	Priority       int            // priority in queues; 0 means this run's priority
}

// RunChild starts a run and waits for its result. An error is an *Error.
func (f *Function[In, Out]) RunChild(ctx Context, in In, options ...ChildOptions) (Out, error) {
	return f.StartChild(ctx, in, options...).Get(ctx)
}

// StartChild starts a child run, with the workflow's current version for new runs. If ctx is
// canceled, the child is asked to end. Its result is still whatever it returns.
func (f *Function[In, Out]) StartChild(ctx Context, in In, options ...ChildOptions) *Child[Out] {
	var with ChildOptions
	if len(options) > 0 {
		with = options[0]
	}
	return startChild[Out](ctx, f.def.name, in, with)
}

// StartChildNamed is StartChild for a workflow that is known by its name only. Use it for a
// workflow in another program, or for one that starts itself.
func StartChildNamed[Out any](ctx Context, workflow string, in any, options ChildOptions) *Child[Out] {
	return startChild[Out](ctx, workflow, in, options)
}

func startChild[Out any](ctx Context, workflow string, in any, with ChildOptions) *Child[Out] {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opChild, workflow)
	child := &Child[Out]{Future: Future[Out]{o}, ID: with.ID}
	switch {
	case child.ID != "":
	case with.OnClose == CloseAbandon:
		child.ID = m.lastingIDOf(KindChildStarted, o.seq)
	default:
		child.ID = m.idOf(o.seq)
	}
	if o.done {
		return child
	}
	input, err := m.encodeSent("input of workflow "+workflow, in, lossless.OwnType)
	start := Start{
		ID: child.ID, Type: workflow, Input: input, Reuse: with.Reuse, Conflict: with.Conflict,
		Delay: with.Delay, Timeout: with.Timeout, Attributes: with.Attributes, Priority: with.Priority,
	}
	if err == nil && with.Memo != nil {
		start.Memo, err = m.encodeSent("memo of workflow "+workflow, with.Memo, lossless.OwnType)
	}
	if err == nil && with.OnClose != "" && !run.IsChosen(with.OnClose) {
		err = run.Invalid("what becomes of child %s: there is no policy %q", child.ID, with.OnClose)
	}
	if err == nil && !m.replay.recorded(KindChildStarted, o.seq) {
		err = m.inheritMemo(&start)
		err = cmp.Or(err, run.CheckStart(&start))
	}
	if err != nil {
		o.resolve(nil, err)
		return child
	}
	if m.settles() {
		with.OnClose = cmp.Or(with.OnClose, CloseDefault)
	}
	with.OnClose = cmp.Or(with.OnClose, CloseTerminate)
	m.identify(o, input, with.ID)
	data := run.MustMarshal(run.ChildRecord{Seq: o.seq, ID: child.ID, Type: workflow, OnClose: with.OnClose, Compensation: o.compensates()})
	m.emitOpen(o, KindChildStarted, data, run.StartChild{Seq: o.seq, Start: start, OnClose: with.OnClose, WaitForID: m.settles()})
	return child
}

// idOf returns the default ID of a child or spawned run. seq is the number of the operation that starts it.
func (m *machine) idOf(seq uint64) string {
	own := fmt.Sprintf("/%08x", uint32(m.seedOf(seq)))
	return errortext.Cut(m.run.ID, run.MaxRunID-len(own)) + own
}

// lastingIDOf returns the default ID for a run that outlives a reset of this run, such as a spawned run. After a
// reset it returns a different ID, because the first ID is still in use.
func (m *machine) lastingIDOf(kind string, seq uint64) string {
	switch key := m.ids.key; {
	case key == keyOr(m.begun.Key, m.begun.Seed, 0): // there was no reset
	case m.replay.recorded(kind, seq):
		return identityOf(m.replay.expected[0].data).ID
	case m.hashed():
		// Use a new ID only if the run makes its effect ids from hashes. Other runs must compute the same ID as
		// the release that began them.
		return m.idOf(seq ^ binary.BigEndian.Uint64(key[:]))
	}
	return m.idOf(seq)
}

// seedOf derives a pseudo-random number from the run's seed and an operation's sequence number.
func (m *machine) seedOf(seq uint64) uint64 {
	x := mix(uint64(len(m.begun.Seed)))
	for _, c := range []byte(m.begun.Seed) {
		x = mix(x ^ uint64(c))
	}
	return mix(x ^ seq)
}

// mix scrambles the bits of x, with the final step of the random number generator splitmix64.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}

// Cancel asks the child run to end.
func (c *Child[Out]) Cancel(ctx Context, reason string) {
	c.o.m.enterChanging()
	if !c.o.done && !c.o.canceled {
		c.o.cancel(run.Cancellation(reason))
	}
}

func (m *machine) applyChild(in input, c run.ChildEnded) {
	o := m.find(in, c.Seq, opChild)
	if o == nil {
		return
	}
	if in.kind == KindChildCompleted {
		o.resolve(c.Result, nil)
		return
	}
	err := childError(c)
	m.noteChildFailure(o, c.Status, err)
	o.resolve(nil, err)
}

// childError says how a child failed.
func childError(c run.ChildEnded) *Error { return endError("child run", c.Status, c.Error) }

// endError returns the reason why a run did not complete. That is err, or an error made from the status if err is nil.
func endError(what string, status Status, err *Error) *Error {
	if err != nil {
		return err
	}
	e := &Error{Type: run.Anonymous, Message: fmt.Sprintf("the %s is %s", what, status), Final: true}
	switch status {
	case Canceled:
		e.Type = ErrorCanceled
	case Terminated:
		e.Type = ErrorTerminated
	case TimedOut:
		e.Type = ErrorTimeout
		e.Details = json.RawMessage(`{"timeout":"run"}`)
	}
	return e
}

// ClosePolicy says what happens to a child when its parent ends.
type ClosePolicy = run.ClosePolicy

// When a parent ends, its child can be terminated, canceled or left running. If the parent continues as new, the
// next run does not inherit the children.
const (
	CloseTerminate = run.CloseTerminate // the child is terminated; the default before 0.7
	CloseCancel    = run.CloseCancel
	CloseAbandon   = run.CloseAbandon
	// CloseDefault is how a run records a child that has no close policy. A parent that
	// succeeds waits for the child, a terminated parent terminates it, and any other ending cancels it. To get it,
	// leave ChildOptions.OnClose empty.
	CloseDefault = run.CloseDefault
)
