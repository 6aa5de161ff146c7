package machine

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/gist"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// The method do executes an SDK's command through the Go API. The flag says whether the command answers replayed
// inputs. The last argument is the command's estimated memory.
func (c *foreignCode) do(do *foreign.Command, replay bool, bytes int) {
	defer func() {
		if p := recover(); p != nil { // treat it like a panic in Go workflow code
			c.crash(ReasonPanic, run.ErrorPanic, fmt.Sprintf("command %s: %v", errortext.Cut(do.Op, event.MaxNameBytes), p), "")
		}
	}()
	c.trace.begin(do.At)
	if o := c.open(do); o != nil {
		c.watch(o, bytes)
	} else if !c.end(do) {
		c.change(do, replay)
	}
	if c.m.outcome.halt == nil {
		c.trace.done()
	}
}

// open starts the operation that a command asks for. It returns nil if the command is of another kind.
func (c *foreignCode) open(do *foreign.Command) *Op {
	ctx, value := Context{&c.scope}, ValueOf(do.Value)
	switch do.Op {
	case "step":
		step := foreignStep(c, do.Name, StepOptions{
			Retry: retryOf(&do.Retry), ScheduleToStart: do.WaitMs.Duration(), StartToClose: do.TimeoutMs.Duration(),
			ScheduleToClose: do.TotalMs.Duration(), Heartbeat: do.HeartbeatMs.Duration(),
			Queue: queueOf(do.Queue), Key: do.Key, Priority: do.Priority, RecordInput: do.RecordInput,
		})
		if do.NamedRetry != nil {
			step.NamedRetry = new(retryOf(do.NamedRetry))
		}
		if do.Digest != nil {
			value = do.Digest
		}
		return StartStep(ctx, step, value, lossless.ReaderOf[any]())
	case "timer":
		return StartTimer(ctx, do.Ms.Duration())
	case "grace":
		return c.m.beginGrace()
	case "request":
		options := RequestOptions{Stream: do.Stream, Subject: do.Subject, Timeout: do.TimeoutMs.Duration(), Retry: retryOf(&do.Retry)}
		return StartRequest(ctx, do.Name, options, value)
	case "event":
		match := Match{Type: do.Name, StreamPrefix: do.StreamPrefix, Values: c.matchValues(do), After: event.Position(do.After)}
		if err := decodeOption("filter", do.Filter, &match.Filter); err != nil {
			return c.refuse(opEvent, do.Name, err)
		}
		return AwaitEvent(ctx, match)
	case "child":
		options := ChildOptions{
			ID: do.ID, Reuse: run.ReusePolicy(do.Reuse), Conflict: run.ConflictPolicy(do.Conflict), OnClose: run.ClosePolicy(do.OnClose),
			Delay: do.DelayMs.Duration(), Timeout: do.TimeoutMs.Duration(), Memo: optional(do.Memo), Priority: do.Priority,
		}
		if err := decodeOption("attributes", do.Attributes, (*lossless.Attributes)(&options.Attributes)); err != nil {
			return c.refuse(opChild, do.Name, err)
		}
		o, _ := StartChild(ctx, do.Name, value, options)
		return o
	case "spawn":
		return c.spawn(do)
	case "signal":
		return SendSignal(ctx, do.ID, do.Name, value)
	case "emit":
		return SendLater(ctx, do.AtMs.Time(), do.Stream, do.Name, optional(do.Value))
	}
	return nil
}

// matchValues returns the values that an awaited event must have. It panics at a null, for which the run would
// wait for ever. A null is allowed if the history already records the wait.
func (c *foreignCode) matchValues(do *foreign.Command) map[string]string {
	if do.Match == nil {
		return nil
	}
	values := make(map[string]string, len(do.Match))
	for _, name := range slices.Sorted(maps.Keys(do.Match)) { // sorted, so that the error is always the same
		switch value := do.Match[name]; {
		case value != nil:
			values[name] = *value
		case c.m.replay.recorded(run.KindEventAwaited, c.m.ops.last+1):
			values[name] = ""
		default:
			panic(fmt.Sprintf("match has no value for %.200s of %.200s: pass the value that the event must have", name, do.Name))
		}
	}
	return values
}

func (c *foreignCode) spawn(do *foreign.Command) *Op {
	options := StartOptions{
		ID: do.ID, Reuse: run.ReusePolicy(do.Reuse), Conflict: run.ConflictPolicy(do.Conflict),
		Delay: do.DelayMs.Duration(), Timeout: do.TimeoutMs.Duration(), Memo: optional(do.Memo), Priority: do.Priority,
		PassSignal: do.PassSignal,
	}
	err := decodeOption("attributes", do.Attributes, (*lossless.Attributes)(&options.Attributes))
	if s := do.With; s != nil && err == nil {
		options.Signal = &run.Signal{Name: s.Name}
		options.Signal.Input, err = run.Encode("input of signal "+s.Name, ValueOf(s.Input))
	}
	if err != nil {
		return c.refuse(opSend, "", err)
	}
	return SendStart(Context{&c.scope}, do.Name, ValueOf(do.Value), &options)
}

// optional returns nil for a value that is absent or null.
func optional(raw json.RawMessage) any {
	if len(raw) == 0 || string(raw) == "null" {
		return nil
	}
	return raw
}

func queueOf(q *foreign.Queue) *run.Queue {
	if q == nil {
		return nil
	}
	return run.NewQueue(q.Name, run.Limits{
		AtOnce: q.AtOnce, AtOncePerKey: q.AtOncePerKey, Rate: q.Rate, RatePerKey: q.RatePerKey, Per: q.PerMs.Duration(),
		MaxWaiting: q.MaxWaiting, AlarmAfter: q.AlarmAfterMs.Duration(),
	})
}

// refuse starts an operation and fails it at once. So even an invalid operation uses a sequence number.
func (c *foreignCode) refuse(kind opKind, name string, err error) *Op {
	o := c.m.open(&c.scope, kind, name)
	o.resolve(nil, err)
	return o
}

// decodeOption decodes a filter or attributes. It limits their size, because they need far more memory than their JSON.
func decodeOption(what string, data json.RawMessage, into any) error {
	if len(data) > 2*run.MaxAttributes {
		return run.TooLarge(what, len(data), 2*run.MaxAttributes)
	}
	if err := jsonvalue.Decode(data, into); err != nil {
		return jsonvalue.Undecodable(what, err)
	}
	return nil
}

func retryOf(r *foreign.Retry) Retry {
	policy := Retry{
		Attempts: max(0, r.Attempts), Initial: r.InitialMs.Duration(), Max: r.MaxMs.Duration(),
		Factor: r.Factor, Jitter: r.Jitter, NonRetryable: r.NonRetryable,
	}
	if r.Pause {
		policy.Exhausted = Pause
	}
	return policy
}

// end executes an SDK's command that ends the workflow's code, such as "return" or "fail". It reports false
// if the command is of another kind.
func (c *foreignCode) end(do *foreign.Command) bool {
	m := c.m
	var result json.RawMessage
	var err error
	var next *run.Continuation
	m.oversize.undoable = do.Undoable
	switch do.Op {
	case "return":
		result, err = run.Encode("result of workflow "+m.def.Name, ValueOf(do.Value))
		m.oversize.noteUnsentEnd(err)
	case "fail":
		err = ErrorOf(do.Error)
	case "continue":
		next = &run.Continuation{Input: do.Value, Version: do.Version}
	case "crash":
		if do.Signal == "" {
			c.crash(ReasonPanic, run.ErrorPanic, gist.AsException(do.Message), do.Stack)
			return true
		}
		e := run.Invalid("%s", errortext.Cut(do.Message, run.MaxMessage))
		m.outcome.fail(&Fault{reason: reasonSignal, details: signalDetails{e.Message, errortext.Cut(do.Signal, event.MaxNameBytes)}, err: e})
		return true
	default:
		return false
	}
	if m.settling.timedOut && err == nil { // the SDK should have failed; its compensations are listed as owed
		err, next = m.root.err, nil
	}
	m.handlers.answerOpenUpdates()
	m.finish(result, err, next)
	return true
}

// change executes an SDK's command that neither starts an operation nor ends the workflow's code. It panics
// if the command is invalid.
func (c *foreignCode) change(do *foreign.Command, replay bool) {
	m := c.m
	switch do.Op {
	case "cancel":
		if o := m.ops.open[do.Seq]; o != nil && (!o.canceled || o.kind == opStep && do.TimedOut && !o.timedOut) && o.kind != opSend {
			do.Message = cmp.Or(do.Message, "by the workflow's code")
			o.cancel(run.Cancellation(run.NoteText(do.Message)))
			o.timedOut = do.TimedOut
		}
	case "clock":
		m.clock.time()
	case "peek":
		m.inbox.signals()
	case "take":
		if _, ok, _ := (Channel[json.RawMessage]{m, do.Name}).take(); !ok {
			panic(fmt.Sprintf("the run has no signal %.200q", do.Name))
		}
		c.shown--
	case "version":
		c.version(do, replay)
	case "upsert":
		var attributes lossless.Attributes
		if err := decodeOption("attributes", do.Attributes, &attributes); err != nil {
			panic(err)
		}
		Upsert(Context{&c.scope}, attributes)
	case "answer":
		c.answer(do)
	case "drain":
		m.handlers.drainsUpdates = true
	case "undo":
		m.compensations.undoing, m.compensations.beforeUndo = true, m.ops.last
	default:
		panic("this host does not know it; upgrade edri")
	}
}

// version records the version that the SDK has chosen for a named change of a workflow (see Version). It
// records nothing if the run passed this point before the change was added to the code.
func (c *foreignCode) version(do *foreign.Command, replay bool) {
	if err := event.CheckName("change", do.Name); err != nil {
		panic(err)
	}
	if do.Name == replayrules.ChangeCleanup {
		c.m.oversize.cleanup = true
	}
	_, marked := c.marks[do.Name]
	if marked && isOptional(do.Name) {
		return
	}
	if marked || !replay {
		c.m.recorder.emit(run.KindVersionMarked, run.MustMarshal(run.VersionRecord{Change: do.Name, Version: do.Is}), nil)
	}
	if c.m.outcome.halt == nil {
		c.m.recorder.checkVersion(do.Name, do.Is, do.Min, do.Max)
	}
}

// marksOf returns the results of Version that these history records contain, by the name of the change.
func marksOf(records []recorded) (marks map[string]int) {
	for _, r := range records {
		var v run.VersionRecord
		if r.kind == run.KindVersionMarked && jsonvalue.Decode(r.data, &v) == nil {
			if marks == nil {
				marks = map[string]int{}
			}
			marks[v.Change] = v.Version
		}
	}
	return marks
}

func (c *foreignCode) answer(do *foreign.Command) {
	if !slices.Contains(c.m.handlers.openUpdates, do.ID) {
		panic(fmt.Sprintf("the run has no open update %.200q", do.ID))
	}
	if do.Error != nil {
		c.m.handlers.answer(do.ID, nil, run.ToRecorded(ErrorOf(do.Error)))
		return
	}
	result, err := run.Encode("result of update "+do.ID, ValueOf(do.Value))
	c.m.handlers.answer(do.ID, result, run.ToError(err))
}

// foreignStep returns a step whose function runs in the SDK.
func foreignStep(c *foreignCode, name string, options StepOptions) *Step {
	return &Step{
		Name: name, Options: options, Err: event.CheckName("step", name),
		Check: func(result json.RawMessage) error {
			_, err := c.look("result", name, result)
			return err
		},
	}
}
