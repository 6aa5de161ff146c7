package machine

import (
	"cmp"
	"encoding/json"
	"errors"
	"reflect"
	"slices"
	"strconv"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// Foreign code is a workflow's code in another language, which an SDK runs behind a socket (docs/internals/host-protocol.md).
// For such code, the worker starts no coroutines. It sends the run's new inputs to the SDK in a "turn" message. The
// SDK answers with commands, and the worker calls the ordinary Go API for each command. So histories, replay and
// limits are the same as for Go code.

// refusalBytes estimates the memory for the error of one refused operation. It covers the copy in foreignCode.news
// and the copy in the encoded message to the SDK.
const refusalBytes = 1 << 10

// foreignCaller is a placeholder for the calling coroutine when a workflow in another language uses the
// API. It is never modified.
var foreignCaller coroutine

// foreignCode connects a run's state in Go (type Machine) to the workflow's code in an SDK for another language.
// Each execution of that code in the SDK is called a copy. Only the machine's goroutine uses a foreignCode.
type foreignCode struct {
	m     *Machine
	copy  foreign.Copy
	scope scope // never canceled, because the SDK decides which operations a cancel affects

	// These fields collect the content of the next "turn" message, which gives the SDK new inputs.
	starts    bool
	news      []news
	shown     int // number of signals in m.inbox.unread that were sent to the SDK
	cancelled bool
	timedOut  bool
	marks     map[string]int // the results of Version that the history records for the inputs being replayed
	events    int            // length of the history when the workflow's code was called

	awaits []string // names of the signals that the code waits for
	// These fields estimate the memory of the open operations, of the records in m.recorder.out, and of the errors
	// of refused operations.
	opBytes, outBytes, refusedBytes int

	early foreign.EarlyTurn // the SDK has played it, if this call of the code has its time

	guesses *guesses // nil unless a replay sends predicted inputs to the SDK early
	trace   *trace   // nil unless commands report their source lines
}

// foreignTurn is the protocol's "turn" message, which gives new inputs to a workflow in an SDK. It lacks
// the field that says which execution of the code is meant.
type foreignTurn struct {
	Now     int64           `json:"now"`
	Events  int             `json:"events"`
	Replay  bool            `json:"replay,omitempty"`
	Marks   map[string]int  `json:"marks,omitempty"`
	Start   *foreignStart   `json:"start,omitempty"`
	Signals []foreignSignal `json:"signals,omitempty"`
	News    []news          `json:"news,omitempty"`
}

type foreignStart struct {
	Workflow     string          `json:"workflow"`
	Version      uint32          `json:"version"`
	ID           string          `json:"id"`
	Seed         string          `json:"seed"`
	Position     string          `json:"position"`
	Input        json.RawMessage `json:"input,omitempty"`
	Memo         json.RawMessage `json:"memo,omitempty"`
	Parent       string          `json:"parent,omitempty"`
	ScheduledFor int64           `json:"scheduledFor,omitempty"`
	Trace        bool            `json:"trace,omitempty"`
	Rules        uint32          `json:"rules,omitempty"`
	Defaults     string          `json:"defaults,omitempty"`
	Feature      uint32          `json:"feature,omitempty"`
}

// news tells the SDK that an operation has ended, that an update has arrived, or that the run is canceled.
type news struct {
	Seq    uint64              `json:"seq,omitempty"`
	Value  json.RawMessage     `json:"value,omitempty"`
	Error  *run.Error          `json:"error,omitempty"`
	Update *run.UpdateReceived `json:"update,omitempty"`
	Cancel *foreignCancel      `json:"cancel,omitempty"`
}

type foreignCancel struct {
	Reason   string `json:"reason,omitempty"`
	TimedOut bool   `json:"timedOut,omitempty"`
}

func newForeignCode(m *Machine, copy foreign.Copy) *foreignCode {
	return &foreignCode{m: m, copy: copy, scope: scope{m: m}}
}

// run sends new inputs to the SDK until the workflow's code waits. If an operation ends immediately, its
// result needs another message.
func (c *foreignCode) run() {
	m := c.m
	for !m.outcome.halted() {
		t, ok := c.nextTurn()
		if !ok {
			return
		}
		if c.guesses != nil && c.guesses.of == c {
			c.guesses.add(t)
			return
		}
		if c.takeEarlyTurn(&t) {
			c.copy.AcceptEarlyTurn()
		} else if body := run.MustMarshal(t); !c.wentAhead(body) && m.outcome.halt == nil {
			c.copy.Send("turn", body)
		}
		for more := true; more && m.outcome.halt == nil; {
			more = c.execute(c.receive(), t.Replay)
		}
	}
}

// nextTurn builds a "turn" message from all inputs that the SDK does not have yet. ok is false if there are none.
func (c *foreignCode) nextTurn() (t foreignTurn, ok bool) {
	m := c.m
	if m.settling.cancelled != c.cancelled || m.settling.timedOut != c.timedOut {
		c.cancelled, c.timedOut = true, m.settling.timedOut
		c.news = append(c.news, news{Cancel: &foreignCancel{m.root.err.Message, c.timedOut}})
	}
	t = foreignTurn{Now: m.clock.stamp().UnixMilli(), Events: c.events + 1, Replay: m.replay.expects() || m.recorder.hasPassed(), Signals: c.takeSignals(), News: c.news}
	if t.Replay {
		t.Marks = c.marks
	}
	if c.starts {
		t.Start = &foreignStart{
			Workflow: m.def.Name, Version: m.def.Version, ID: m.run.ID, Seed: m.begun.Seed, Position: strconv.FormatUint(uint64(m.position), 10),
			Input: m.begun.Input, Memo: m.begun.Memo, Parent: m.begun.Parent, Trace: c.trace != nil, Defaults: replayrules.DefaultsOf(m.rules.version()),
			Feature: m.run.Feature,
		}
		if at := m.begun.ScheduledFor; !at.IsZero() {
			t.Start.ScheduledFor = at.UnixMilli()
		}
		if rules := m.rules.version(); rules >= replayrules.Adopts {
			t.Start.Rules = rules
		}
		m.begun.Input = nil // free the input, which the SDK keeps from now on
	}
	c.starts, c.shown, c.news = false, len(m.inbox.unread), nil
	c.refusedBytes = 0
	return t, t.Start != nil || len(t.Signals)+len(t.News) > 0
}

// receive returns the SDK's next answer for this run. If the SDK is lost or stuck, receive stops the run's
// code and returns an empty answer.
func (c *foreignCode) receive() *foreign.Did {
	d, err := c.copy.Receive()
	switch {
	case err != nil:
		c.m.outcome.fail(&Fault{reason: "worker lost", err: err})
	case d.Stuck != nil:
		c.crash(reasonStuck, run.ErrorTimeout, d.Stuck.Message, d.Stuck.Stack)
	default:
		return d
	}
	return &foreign.Did{}
}

func (c *foreignCode) crash(reason, typ, text, stack string) {
	c.m.outcome.fail(&Fault{reason: reason, details: newStackDetails(text, []byte(stack)), err: &run.Error{Type: typ, Message: errortext.Cut(text, run.MaxMessage)}})
}

// execute executes the commands in an SDK's answer, and reports whether another part of the answer follows.
func (c *foreignCode) execute(d *foreign.Did, replay bool) (more bool) {
	m := c.m
	if len(m.recorder.out) == m.call.to {
		c.outBytes = 0
	}
	for _, u := range d.Undecoded {
		m.values.takeUndecoded(u)
	}
	records := len(m.recorder.out)
	for i := 0; i < len(d.Do) && !m.outcome.halted(); i++ {
		c.do(&d.Do[i], replay, d.Bytes/len(d.Do))
	}
	m.unfinished.takeUnfinished(d.Unfinished) // after the commands, because the report may refer to their operations
	if len(m.recorder.out) > records {
		c.outBytes += d.Bytes
	}
	c.awaits = slices.Clone(shownSignals(d.Awaits))
	_, unread := m.inbox.unreceived()
	if d.TooLarge || !c.copy.Keep(c.opBytes+c.refusedBytes+c.outBytes+unread+len(m.begun.Memo)) {
		c.crash(ReasonPanic, run.ErrorTooLarge, "the run's open operations take too much of the host's memory; pass references instead of large values, or start fewer at a time", "")
		c.copy.Drop() // the rest of the SDK's answer is not kept
	}
	return d.More
}

// watch arranges that the SDK is told when the operation ends. It also takes the operation's estimated memory, in
// bytes.
func (c *foreignCode) watch(o *Op, bytes int) {
	c.opBytes += bytes
	c.trace.opened(o.seq)
	o.then = func() {
		c.opBytes -= bytes
		// The SDK itself ends the operations that it cancels, except steps and children.
		if !o.canceled || o.kind == opStep || o.kind == opChild {
			c.news = append(c.news, newsOf(o))
		}
		if o.step != nil { // free the result and the input, because m.steps.todo may keep the operation for a while
			o.result, o.step = nil, &stepCall{Step: o.step.Step}
		}
	}
	if o.done {
		c.refusedBytes += refusalBytes
		o.then()
	}
}

func newsOf(o *Op) news {
	n := news{Seq: o.seq, Value: o.result, Error: run.ToError(o.err)}
	if e, ok := o.value.(event.Recorded); ok {
		n.Value = e.AppendJSON(nil)
	}
	if number, ok := o.value.(uint64); ok && o.opened.kind == run.KindRunStarted {
		n.Value = run.MustMarshal(map[string]string{"id": identityOf(o.opened.data).ID, "number": strconv.FormatUint(number, 10)})
	}
	if o.kind == opRequest && len(n.Value) > 0 && !jsonvalue.Valid(n.Value) {
		n.Value, n.Error = nil, run.Invalid("result of %s: is no JSON", o.name)
	}
	return n
}

// look sends a read-only question to the workflow's code, such as a query or the validation of an update.
// The error is an *Error.
func (c *foreignCode) look(kind, name string, input json.RawMessage) (json.RawMessage, error) {
	if len(input) > 0 && !jsonvalue.Valid(input) {
		return nil, run.Invalid("input of %s %s: is no JSON", kind, name)
	}
	c.copy.Send("look", run.MustMarshal(struct {
		Kind  string          `json:"kind"`
		Name  string          `json:"name"`
		Input json.RawMessage `json:"input,omitempty"`
	}{kind, name, input}))
	halted := c.m.outcome.halt
	d := c.receive()
	switch {
	case c.m.outcome.halt != halted:
		return nil, run.ToError(c.m.outcome.halt.err)
	case d.More:
		c.crash(ReasonPanic, run.ErrorPanic, "the SDK has split its answer to a look", "")
		return nil, errors.New("the worker's answer is not in the protocol")
	case d.Error != nil:
		return nil, run.ToRecorded(ErrorOf(d.Error))
	}
	return run.Encode("result of "+kind+" "+name, ValueOf(d.Value))
}

// ErrorOf converts an SDK's error. If the SDK has sent none, it returns a generic error.
func ErrorOf(e *foreign.Error) *run.Error {
	if e == nil {
		return &run.Error{Type: run.Anonymous}
	}
	made := &run.Error{Type: e.Type, Message: e.Message, Details: e.Details, Final: e.Final}
	made.Type = cmp.Or(made.Type, run.Anonymous)
	if string(made.Details) == "null" {
		made.Details = nil
	}
	if made.Details != nil {
		made.Details = run.MustMarshal(made.Details) // encode again, to get the size that a history would store
	}
	return run.Bounded(made)
}

// ValueOf prepares raw JSON for the function encode. An absent value becomes struct{}{}, which encode turns
// into no data.
func ValueOf(raw json.RawMessage) any {
	if len(raw) == 0 {
		return struct{}{}
	}
	return raw
}

// NewForeignDefinition implements workflows.DefineForeign.
func NewForeignDefinition(w foreign.Workflow, worker foreign.Worker) *Definition {
	options := Options{
		Description: w.Description, RetentionAge: w.RetentionMs.Duration(), RetentionCount: w.RetentionCount, PanicFails: w.CrashFails,
		Queue: queueOf(w.Queue), KeyAttribute: w.KeyAttribute, RecordInputs: w.RecordInputs, ExpectedErrors: w.ExpectedErrors,
		Inherit: w.Inherit, GracePeriod: w.GracePeriodMs.Duration(),
	}
	if len(w.Attributes) > 0 {
		options.Attributes = make(map[string]run.AttributeType, len(w.Attributes))
	}
	for name, typ := range w.Attributes {
		options.Attributes[name] = run.AttributeType(typ)
	}
	options.declareKey()
	d := &Definition{Name: w.Name, Version: w.Version, Options: options, input: reflect.TypeFor[json.RawMessage](), Worker: worker}
	d.Err = d.check()
	return d
}
