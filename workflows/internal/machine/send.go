package machine

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// sendRecord is the data of KindRunStarted, KindSignalSent and KindEventDelayed.
type sendRecord struct {
	Seq  uint64    `json:"seq"`
	Name string    `json:"name,omitempty"`
	Type string    `json:"type,omitempty"`
	ID   string    `json:"id,omitempty"`
	At   time.Time `json:"at,omitzero"`
}

func SendSignal(ctx Context, id, name string, in any) *Op {
	return send(ctx, run.KindSignalSent, func(o *Op, c *run.Send, r *sendRecord) error {
		input, err := ctx.s.m.values.encodeSent("input of signal "+name, in, lossless.OwnType)
		o.m.calls.identify(o, input, run.KindSignalSent, name, id)
		c.Run, c.Signal, r.ID, r.Name = id, &run.Signal{Name: name, Input: input}, id, name
		return cmp.Or(err, run.CheckRunID(id), checkName("signal", name))
	})
}

// SendStart starts an operation that spawns a run. If options.ID is empty, it sets the default ID there.
func SendStart(ctx Context, workflow string, in any, options *StartOptions) *Op {
	m := ctx.s.m
	return send(ctx, run.KindRunStarted, func(o *Op, c *run.Send, r *sendRecord) error {
		chosenID := options.ID
		options.ID = cmp.Or(options.ID, m.seeds.lastingIDOf(run.KindRunStarted, c.Seq))
		start, err := NewStart(workflow, in, *options)
		m.calls.identify(o, start.Input, run.KindRunStarted, workflow, chosenID)
		c.Start, r.ID, r.Type = &start, start.ID, workflow
		if err != nil {
			return run.Refusal(err)
		}
		if err := start.CheckPassSignal(); err != nil {
			return run.Refusal(err)
		}
		start.SameWorkflow = start.Conflict == run.ConflictUse && m.rules.version() >= replayrules.Defaults07
		m.values.mustArrive("input of workflow "+workflow, in, lossless.OwnType)
		if s := start.Signal; s != nil {
			m.values.signalMustArrive(s)
			err = checkName("signal", s.Name)
		}
		err = cmp.Or(err, m.inheritMemo(&start))
		return cmp.Or(err, run.CheckStart(&start))
	})
}

func SendLater(ctx Context, at time.Time, stream, typ string, data any) *Op {
	m := ctx.s.m
	return send(ctx, run.KindEventDelayed, func(o *Op, c *run.Send, r *sendRecord) error {
		var effects managers.Effects
		effects.EmitAt(at, stream, typ, m.values.eventData(typ, data))
		c.Later, r.Type = &effects.Appends[0], typ
		e := &c.Later.Event
		// Leave the time out of the hash for the event's id, because code that runs again after a restore
		// reads a later time.
		if e.DataContentType == "application/json" {
			m.calls.identify(o, e.Data, run.KindEventDelayed, typ, stream)
		} else {
			m.calls.identify(o, nil, run.KindEventDelayed, typ, stream, string(e.Data))
		}
		e.ID, e.Source = m.calls.effectIDs(o).Event("later"), run.SourceOf(m.def.Name)
		if m.run.Correlation != "" {
			e.Extensions = map[string]event.Value{event.AttrCorrelation: event.String(m.run.Correlation)}
		}
		if year := at.UTC().Year(); year < 1970 || year > 2199 {
			return run.Invalid("time of event %s: %v is not within 1970 and 2199", typ, at)
		}
		r.At = at.UTC()
		if len(e.Data) > run.MaxPayload {
			return run.TooLarge("data of event "+typ, len(e.Data), run.MaxPayload)
		}
		stream = cmp.Or(stream, e.Source)
		if err := cmp.Or(effects.Err(), e.Validate(), event.CheckStream("stream", stream), event.CheckUnreserved(stream, typ)); err != nil {
			return run.Refusal(err)
		}
		return nil
	})
}

func checkName(what, name string) error {
	if err := event.CheckName(what, name); err != nil {
		return run.Refusal(err)
	}
	return nil
}

// send starts an operation for a Send command. The describe callback fills in the command and its history record.
func send(ctx Context, kind string, describe func(*Op, *run.Send, *sendRecord) error) *Op {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opSend, "")
	if !o.done {
		c, r := run.Send{Seq: o.seq}, sendRecord{Seq: o.seq}
		if err := describe(o, &c, &r); err != nil && !m.replay.recorded(kind, o.seq) {
			o.resolve(nil, err)
		} else {
			m.recorder.emitOpen(o, kind, run.MustMarshal(r), c)
		}
	}
	return o
}

// AwaitSent waits for the cluster's answer to a Send command. It returns the number of the run that was
// started or signaled.
func AwaitSent(ctx Context, o *Op) (uint64, error) {
	// A cancel does not end the wait. The cluster answers in the commit that executes the command, and the
	// answer says whether the command took effect.
	if !o.done {
		ctx.s.m.co.current.park(func() bool { return o.done })
	}
	number, _ := o.value.(uint64)
	return number, o.err
}

func (m *Machine) applySent(in input, a answered) {
	switch o := m.recorder.find(in, a.Seq, opSend); {
	case o == nil:
	case a.Error != nil:
		o.resolve(nil, a.Error)
	default:
		o.value = a.Run
		o.resolve(nil, nil)
	}
}

// StartOptions say how a run is started. The zero StartOptions are the defaults.
type StartOptions struct {
	// ID names the run. By default, a new ID is generated. If you set ID and ReuseNever, you can safely repeat a start
	// that got no answer. The error code "exists" then means that the run was started before.
	ID    string
	Reuse run.ReusePolicy // whether the ID of an ended run may be used again
	// Conflict says what happens if a run with this ID is in progress.
	Conflict run.ConflictPolicy
	// Delay is how long the run waits before its code is called.
	Delay time.Duration
	// Timeout is how long the run may take before it fails, not counting Delay; 0: no limit.
	Timeout    time.Duration
	Attributes map[string]any // searchable values, which the workflow must declare
	Memo       any            // encoded as JSON; at most 32 KiB
	// Correlation is the correlation id in each event of the run and of its effects. The default is the run's ID.
	Correlation string
	// Signal is the first signal of the new run. If the start uses an existing run, that run gets it.
	// SignalOf.Message makes a Signal.
	Signal *run.Signal
	// Priority applies when the run, its steps or its children wait in a queue. It is 1 (highest) to 5, and 0 means 3.
	Priority int
	// Cause says why the run starts, and decides its effect ids; see Start.Cause. By default, the cause of
	// a spawned run is the call that spawns it.
	Cause string
	// PassSignal gives Signal to the next run even if the existing run is canceled or times out. See Start.PassSignal.
	PassSignal bool
}

// NewStart builds the Start for a run that is not a child.
func NewStart(workflow string, in any, with StartOptions) (s run.Start, err error) {
	s = run.Start{
		ID: with.ID, Type: workflow, Reuse: with.Reuse, Conflict: with.Conflict, Delay: with.Delay, Timeout: with.Timeout,
		Attributes: with.Attributes, Correlation: with.Correlation, Signal: with.Signal, Priority: with.Priority, Cause: with.Cause,
		PassSignal: with.PassSignal,
	}
	s.Input, err = EncodeOutside("input of workflow "+workflow, in)
	if err == nil && with.Memo != nil {
		s.Memo, err = EncodeOutside("memo of workflow "+workflow, with.Memo)
	}
	return s, err
}
