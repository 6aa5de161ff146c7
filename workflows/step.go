package workflows

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"reflect"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// Step is a Go function that a workflow calls to do its work. Unlike workflow code, it may do
// anything, and its result is recorded.
//
// It runs at least once: if a worker is lost before the result was committed, it runs again. Use EffectID to
// deduplicate its effects outside the cluster.
//
// With one attempt (Retry.Attempts 1) it runs at most once. Its start is committed before it runs. If the worker is
// lost then, it fails with ErrorUnknown. A worker that stops gracefully either runs the step or leaves it to the
// next worker.
type Step[In, Out any] struct{ spec *stepSpec }

// StepOptions are a step's policies. A timeout of 0 means no limit.
type StepOptions struct {
	Retry Retry // the retry policy: the number of attempts and the backoff
	// ScheduleToStart is how long an attempt may wait until its worker has room to run it (see Config.Steps).
	ScheduleToStart time.Duration
	// StartToClose is how long an attempt may run. Its context ends then.
	StartToClose time.Duration
	// ScheduleToClose is how long all attempts may take together, including the waits for retries, in a
	// queue, and for room on a worker.
	ScheduleToClose time.Duration
	// Heartbeat is the longest time allowed between calls of the function Heartbeat. Heartbeat
	// details are kept even without this timeout.
	Heartbeat time.Duration
	// Queue makes each attempt wait until this queue permits it. Key is the step's key for the queue's
	// per-key limits. Priority is 1 (highest) to 5, and 0 means the run's priority.
	Queue    *Queue
	Key      string
	Priority int
	// RecordInput keeps the input in the history, for people to read. By default only its digest is kept.
	RecordInput bool
}

// stepSpec is a Step without its type parameters.
type stepSpec struct {
	name    string
	options StepOptions
	// namedRetry is the retry policy as the last call of With has named it, or nil; see step_stored.go.
	namedRetry *Retry
	call       func(ctx context.Context, input json.RawMessage) (json.RawMessage, error)
	// check returns an error if the workflow's code cannot decode a result.
	check func(result json.RawMessage) error
	err   error // set if the arguments of NewStep were invalid
}

// stepCall is one call of a step: the step's definition and its input.
type stepCall struct {
	*stepSpec
	input  json.RawMessage
	remote *remoteInput // the input's digest, if the input itself stays in an SDK
}

// once reports whether the step runs at most once.
func (s *stepSpec) once() bool { return s.options.Retry.Attempts == 1 }

// NewStep returns a step that runs f. The name identifies the step in histories.
func NewStep[In, Out any](name string, f func(context.Context, In) (Out, error), options ...StepOptions) Step[In, Out] {
	s := &stepSpec{name: name}
	if len(options) > 0 {
		s.options = options[0]
	}
	s.err = event.CheckName("step", name)
	if f == nil {
		s.err = event.Errorf(event.CodeInvalid, "step %s: has no function", name)
	}
	s.call = func(ctx context.Context, input json.RawMessage) (json.RawMessage, error) {
		var in In
		if err := decode(input, &in); err != nil {
			return nil, undecodable("input of step "+name, err)
		}
		out, err := f(ctx, in)
		if err != nil {
			return nil, err
		}
		return encodeResult(ctx, "result of step "+name, out, lossless.ReaderOf[Out]())
	}
	s.check = func(result json.RawMessage) error {
		var out Out
		if err := decode(result, &out); err != nil {
			return undecodable("result of step "+name, err)
		}
		return nil
	}
	return Step[In, Out]{s}
}

// Do runs the step and waits for its result. An error is an *Error.
func (s Step[In, Out]) Do(ctx Context, in In) (Out, error) {
	f := s.Start(ctx, in)
	return f.get(ctx.s, f.o.m.co.current)
}

// Start starts the step without waiting for it. If ctx is canceled, the context of the step's function is
// canceled too. The result is still whatever the function returns. After a timeout of WithHardTimeout, the
// function has one second to return. Then the step fails as canceled, and may still take effect.
func (s Step[In, Out]) Start(ctx Context, in In) *Future[Out] {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opStep, s.spec.name)
	if o.done {
		return &Future[Out]{o}
	}
	call, err := m.newStepCall(o, s.spec, in, lossless.ReaderOf[In]())
	if s.spec.err != nil {
		err = run.Refusal(s.spec.err)
	}
	if err == nil {
		err = s.spec.options.checkQueue()
	}
	if err != nil {
		if o.state != opQueued {
			o.state = opBlocked // so that o.resolve does not decrement m.underway
		}
		o.resolve(nil, err)
		return &Future[Out]{o}
	}
	o.step = call
	m.queueOrBegin(o)
	return &Future[Out]{o}
}

// begin starts an attempt of a step, or first makes the step wait in its queue if it has a queue. The step
// must not be counted in m.underway.
func (m *machine) begin(o *op) {
	switch {
	case m.hold(o):
	case m.needsPermit(o):
		m.askPermit(o)
	default:
		m.proceed(o)
	}
}

// proceed starts an attempt of a step without waiting in the step's queue.
func (m *machine) proceed(o *op) {
	o.lost = false
	m.followUnrecordedStart(o)
	if o.step.once() {
		m.emitStarted(o)
	}
	o.ask()
}

// startTotalTimeout starts the step's ScheduleToClose timeout, which covers all attempts.
func (o *op) startTotalTimeout() {
	if o.step.options.ScheduleToClose > 0 {
		o.asked = o.m.time()
	}
}

// emitStarted records the start of an at-most-once step.
func (m *machine) emitStarted(o *op) {
	m.emitOpen(o, KindStepStarted, o.stepData(&run.StepRecord{Seq: o.seq, Name: o.name, Attempt: o.attempt, Started: m.now}), nil)
	o.lost = m.begunBefore(o) || o.opened.at != 0
}

func (m *machine) applyStep(in input, r run.StepRecord) {
	o := m.find(in, r.Seq, opStep)
	if m.halt != nil {
		return
	}
	if o == nil || o.name != r.Name && !m.isSameWork(o, in.at) {
		asked, id := "", []byte(nil)
		if o != nil {
			asked, id = o.asking(), o.identity()
		}
		if in.data == nil {
			in.data = run.AppendStep(nil, &r)
		}
		m.diverge(recorded{kind: in.kind, data: in.data, revision: in.at}, asked, id)
		return
	}
	if o.state == opQueued {
		m.beginFirst(o) // a worker with a different maxSteps started the step earlier
	}
	o.applySuspicion(in.kind, &r)
	o.attempt = r.Attempt
	o.inDoubt = o.inDoubt || hidesOutcome(r.Error)
	o.replayed = in.at != 0
	m.replay.matched = max(m.replay.matched, o.seq)
	if r.Input != nil {
		o.inputRecorded = bytes.Equal(r.Input, o.step.input)
	}
	if r.Heartbeat != nil && (in.at == 0 || in.at >= m.inputs.protection.renewed[o.seq]) {
		o.heartbeat = r.Heartbeat
	}
	o.claims = o.claims && in.kind == KindStepHeartbeat
	switch {
	case in.kind == KindStepHeartbeat:
	case in.kind == KindStepCompleted:
		o.resolve(r.Result, nil)
	case r.RetryIn != "":
		o.leaveAsked(opBackoff)
	case r.Blocks, m.replay.undone[in.at] != 0:
		o.block(r.Error)
	case r.Error == nil:
		o.resolve(nil, &Error{Type: run.Anonymous})
	default:
		m.noteOversize(o, r.Error)
		o.resolve(nil, r.Error)
	}
}

// applyWorkerLost handles the news that the run's worker is gone. It ends the attempt of each step that was
// under way. See also task_crash_suspects.go.
func (m *machine) applyWorkerLost(in input) {
	for _, o := range m.openSteps() {
		if o.state != opAsked {
			continue
		}
		m.followLostAttempt(o)
		retry := &o.step.options.Retry
		lost := workerLost(o.name)
		undone := m.replay.undone[in.at] != 0
		m.dropPermit(o)
		unbegun := o.step.once() && m.call.begins
		o.inDoubt = o.inDoubt || !unbegun
		switch {
		case unbegun:
			// The lost worker cannot have run this step. The workflow's code asks for it only now, and its
			// start must be committed first.
		case undone && retry.Attempts > 0 && o.attempt >= retry.Attempts:
			o.restartsBy = m.replay.undone[in.at]
			o.block(lost)
		case o.step.once():
			o.resolve(nil, outcomeUnknown(o.name))
		case retry.Attempts == 0 || o.attempt < retry.Attempts:
			o.attempt++
			o.suspicion.lose()
			if !o.canceled && m.needsPermit(o) {
				m.underway--
				m.askPermit(o)
			} else {
				m.todo = append(m.todo, o)
			}
		case retry.Exhausted == Pause && !o.canceled:
			o.block(lost)
			m.blocks = append(m.blocks, stepBlocked{o.seq, o.name, lost})
		default:
			o.resolve(nil, lost)
		}
	}
}

func outcomeUnknown(step string) *Error {
	return &Error{
		Type: ErrorUnknown, Final: true,
		Message: fmt.Sprintf("step %s began, and its worker is gone: whether it took effect is not known", step),
	}
}

// applyRetry restarts the blocked steps from their first attempt.
func (m *machine) applyRetry() {
	for _, o := range m.openSteps() {
		if o.state == opBlocked && !o.awaitsRetry() && !o.restartsLater() {
			o.attempt = 1
			o.suspicion = suspicion{losses: o.suspicion.losses}
			o.startTotalTimeout()
			m.begin(o)
		}
	}
}

// stepBlocked describes, in Block.Details, a step that has no attempts left.
type stepBlocked struct {
	Seq   uint64 `json:"seq"`
	Name  string `json:"name"`
	Error *Error `json:"error"`
}

const reasonStepFailed = "step failed"

// With returns the same step with other options. It keeps each option that is zero in options, also within Retry. To
// remove options, call With(StepOptions{}) first, which removes them all.
func (s Step[In, Out]) With(options StepOptions) Step[In, Out] {
	spec := *s.spec
	spec.namedRetry = new(options.Retry)
	if !reflect.ValueOf(options).IsZero() {
		keepUnset(reflect.ValueOf(&options).Elem(), reflect.ValueOf(s.spec.options))
	}
	spec.options = options
	return Step[In, Out]{&spec}
}

// WithKey returns the same step with another key for the per-key limits of its queue.
func (s Step[In, Out]) WithKey(key string) Step[In, Out] {
	spec := *s.spec
	spec.options.Key = key
	return Step[In, Out]{&spec}
}

// keepUnset gives the zero fields of a struct the values that they have in old.
func keepUnset(given, old reflect.Value) {
	for i := range given.NumField() {
		switch field := given.Field(i); {
		case field.Kind() == reflect.Struct:
			keepUnset(field, old.Field(i))
		case field.IsZero():
			field.Set(old.Field(i))
		}
	}
}

type taskKey struct{}

// taskOf returns the attempt that ctx belongs to.
func taskOf(ctx context.Context) *task {
	t, ok := ctx.Value(taskKey{}).(*task)
	if !ok {
		panic("workflows: the context is not that of a step's function")
	}
	return t
}

// Effects returns the step's effects, to which its function can add events and changes of keys.
// They are committed together with the step's result, or not at all if the step fails. Do not use
// them after the function has returned.
func Effects(ctx context.Context) *managers.Effects { return &taskOf(ctx).effects }

// EffectID returns an id that is unique to a step and the same for all its attempts. Use it as the
// idempotency key in external systems. It survives a deploy and a retry of the run. After a restore, a step
// with the same name and input has the same id again. A reset gives unfinished steps other ids.
func EffectID(ctx context.Context) string {
	t := taskOf(ctx)
	t.gaveEffectID.Store(true)
	return t.ids.step(t.r.run.ID)
}

// Attempt returns the number of the step's current attempt, counting from 1.
func Attempt(ctx context.Context) int { return taskOf(ctx).attempt }
