package workflows

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
)

// foreignStep returns a step whose function runs in the SDK.
func foreignStep(c *foreignCode, name string, options StepOptions) Step[any, any] {
	return Step[any, any]{&stepSpec{
		name: name, options: options, err: event.CheckName("step", name), call: attemptForeign,
		check: func(result json.RawMessage) error {
			_, err := c.look("result", name, result)
			return err
		},
	}}
}

// attemptForeign is the Go function of every step that is written in another language. It asks the SDK to
// run one attempt.
func attemptForeign(ctx context.Context, input json.RawMessage) (json.RawMessage, error) {
	t := taskOf(ctx)
	a := t.foreign
	a.Name, a.EffectID, a.Input, a.Heartbeat = t.step.name, EffectID(ctx), input, t.before
	a.Memo = t.memo
	a.CutOff = t.cutOffLimit()
	a.MaxAttempts = t.step.options.Retry.failsAfter(ErrorInvalid)
	a.TraceParent, a.TraceState = t.trace.Parent, t.trace.State
	if t.r.run.Rules >= replayrules.Lossless {
		a.Rules = t.r.run.Rules
	}
	a.Origin = t.output.origin
	// The step's function cannot be told that its details are refused. So it is stopped, and the run is paused.
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	a.Why = func() string { return whyCanceled(context.Cause(ctx)) }
	a.RefuseBeat = func(why *foreign.Error) { stop(run.RefusedResult{Err: errorOf(why)}) }
	a.Beat = func(details json.RawMessage) {
		if string(details) == "null" {
			details = nil
		}
		if err := Heartbeat(ctx, valueOf(details)); err != nil {
			stop(run.RefusedResult{Err: Final(err)})
		}
	}
	r, err := t.r.foreign.Attempt(ctx, a)
	refused, isRefused := errors.AsType[run.RefusedResult](context.Cause(ctx))
	switch {
	case isRefused && (err != nil || r.Error != nil): // a step that has succeeded needs no details
		return nil, refused
	case err != nil:
		return nil, err
	case r.Error != nil && r.Error.Type == ErrorCanceled && ctx.Err() != nil:
		return nil, ctx.Err()
	case r.Error != nil && r.CutOff:
		return nil, run.TimeoutError(timeoutHeartbeat)
	case r.Error != nil && r.Error.Type == ErrorCanceled && t.attached && t.step.options.anyTimeout() != "":
		// The SDK was connected to another host process before. That host interrupted the attempt for a
		// timeout, and was lost before it committed the failure.
		return nil, run.TimeoutError(t.step.options.anyTimeout())
	case r.Error != nil && r.Pause:
		return nil, run.RefusedResult{Err: errorOf(r.Error)}
	case r.Error != nil:
		failure := errorOf(r.Error)
		run.NotesOf(failure).Stack = errortext.Cut(r.Stack, errortext.MaxStack)
		if r.RetryMs != nil {
			run.NotesOf(failure).RetryIn = max(r.RetryMs.Duration(), time.Millisecond)
		}
		return nil, failure
	case r.HasEffects():
		effects, err := managers.DecodeForeignEffects(r, run.SourceOf(t.r.run.Type))
		if err != nil {
			return nil, invalidEffects("effects", err)
		}
		t.effects = effects
	}
	return run.Encode("result of step "+t.step.name, valueOf(r.Value))
}

// anyTimeout guesses which timeout made an earlier host process interrupt an attempt. It returns the timeout's
// name, or "" if the step has no such timeout. It prefers the heartbeat timeout, because this process would have
// detected the other timeouts from the attempt's age.
func (o *StepOptions) anyTimeout() string {
	switch {
	case o.Heartbeat > 0:
		return timeoutHeartbeat
	case o.StartToClose > 0:
		return timeoutStartToClose
	case o.ScheduleToClose > 0:
		return timeoutScheduleToClose
	}
	return ""
}

func whyCanceled(cause error) string {
	switch {
	case errors.As(cause, new(run.TimeoutError)):
		return foreign.Timeout
	case errors.Is(cause, errStepCanceled), errors.As(cause, new(run.RefusedResult)):
		return foreign.Canceled
	case errors.Is(cause, errShutdown):
		return foreign.Shutdown
	}
	return foreign.Gone
}

// attach takes over a step's attempt that the SDK started while it was connected to another host process.
// It reports whether there is such an attempt.
func (r *live) attach(o *op) bool {
	if r.foreign == nil {
		return false
	}
	a := &foreign.Attempt{Seq: o.seq, Number: o.attempt}
	age, ok := r.foreign.Claim(a)
	if !ok {
		return false
	}
	t := r.newTask(o)
	t.foreign, t.attached, t.age = a, true, age
	t.state.Store(taskBegun)
	if o.canceled {
		t.interrupt(o)
	}
	r.start(t)
	return true
}

// forgetBatch tells the SDK that it need no longer keep the step results in r.batch. They are committed, or
// the run no longer waits for them.
func (r *live) forgetBatch() {
	for i := 0; r.foreign != nil && i < len(r.batch); i++ {
		if res := r.batch[i].result; res != nil && res.foreign != nil {
			r.foreign.Forget(res.foreign)
		}
	}
}

// fits reports whether this process has enough memory to keep a run whose code is in an SDK. It checks only
// once, after that code has first run. Nothing is committed or started by then, so the run can be returned
// to the leader without losing work.
func (r *live) fits() bool {
	first := r.foreign != nil && !r.admitted
	r.admitted = true
	return !first || r.foreign.Fits()
}
