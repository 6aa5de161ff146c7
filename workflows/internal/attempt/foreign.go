package attempt

import (
	"context"
	"encoding/json"
	"errors"
	"time"

	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// withdrawTime is how long an attempt at a closed gate waits for the stopping worker to withdraw it.
const withdrawTime = 5 * time.Second

// passGate holds the attempt back while its worker tries to move to another host. If the worker moves, the
// attempt is withdrawn like an attempt that waits for a slot. Call leave when the attempt has ended.
func (a *attempt) passGate(gate *foreign.Gate) (leave func()) {
	if a.Call.Once() || a.After > 0 {
		gate.Pin()
	}
	if gate.Enter() {
		return gate.Leave
	}
	if a.isMovable() {
		_ = timing.Sleep(a.ctx, withdrawTime) // acquire notices the withdrawal
	}
	return func() {}
}

// joinStarts keeps a stopping host waiting until the SDK has been sent the attempt's step, or the attempt has ended.
func (a *attempt) joinStarts() {
	if a.foreign != nil && a.Call.Once() && !a.attached {
		a.foreign.Sent = a.set.foreign.Starts().Join()
	}
}

// hostStops returns a channel that is closed when the SDK's host prepares its stop. It returns nil unless the attempt is
// an at-most-once step of an SDK.
func (a *attempt) hostStops() <-chan struct{} {
	if a.foreign == nil || !a.Call.Once() {
		return nil
	}
	return a.set.foreign.Starts().Finishing()
}

// postpone records that an at-most-once step has not begun, although the history has its start. The next host then runs
// the step, instead of failing it with ErrorUnknown. It returns when that record is committed.
func (a *attempt) postpone() {
	now, committed := a.worker.Clock.Now(), make(chan struct{})
	a.set.post(func() {
		a.leave()
		res := &machine.Result{Seq: a.Seq, Attempt: a.Attempt, Began: now, Ended: now, Err: run.Cancellation(machine.NotUnderWay), Postponed: true}
		a.set.owner.Driver().AddResult(res)
	})
	a.set.afterCommit(func() { close(committed) })
	select {
	case <-committed:
	case <-a.ctx.Done():
	}
}

// goHoldingInput starts a step's attempt whose input is stored in the SDK. It makes the SDK keep that
// input, because the execution of the workflow's code may be dropped while the attempt waits to run.
func (a *attempt) goHoldingInput() {
	var release func()
	a.foreign.Ref, release = a.Call.HoldInput()
	a.worker.goroutines.Go(func() {
		defer release()
		a.execute()
	})
}

// attemptForeign is the Go function of every step that is written in another language. It asks the SDK to
// run one attempt.
func attemptForeign(ctx context.Context, input json.RawMessage) (json.RawMessage, error) {
	a := attemptOf(ctx)
	inSDK := a.foreign
	inSDK.Name, inSDK.EffectID, inSDK.Input, inSDK.Heartbeat = a.Call.Name, EffectID(ctx), input, a.Before
	inSDK.Memo = a.Memo
	inSDK.Began = a.began
	inSDK.CutOff = a.cutOffLimit()
	inSDK.MaxAttempts = machine.FailsAfter(&a.Call.Options.Retry, run.ErrorInvalid)
	inSDK.TraceParent, inSDK.TraceState = a.trace.Parent, a.trace.State
	if a.run.Rules >= replayrules.Lossless {
		inSDK.Rules = a.run.Rules
	}
	inSDK.Origin = a.output.origin
	// The step's function cannot be told that its details are refused. So it is stopped, and the run is paused.
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	inSDK.Why = func() string { return whyCanceled(context.Cause(ctx)) }
	inSDK.RefuseBeat = func(why *foreign.Error) { stop(run.RefusedResult{Err: machine.ErrorOf(why)}) }
	inSDK.Beat = func(details json.RawMessage) {
		if string(details) == "null" {
			details = nil
		}
		if err := Heartbeat(ctx, machine.ValueOf(details)); err != nil {
			stop(run.RefusedResult{Err: run.Final(err)})
		}
	}
	r, err := a.set.foreign.Attempt(ctx, inSDK)
	refused, isRefused := errors.AsType[run.RefusedResult](context.Cause(ctx))
	switch {
	case isRefused && (err != nil || r.Error != nil): // a step that has succeeded needs no details
		return nil, refused
	case err != nil:
		return nil, err
	case r.Error != nil && r.Error.Type == run.ErrorCanceled && ctx.Err() != nil:
		return nil, ctx.Err()
	case r.Error != nil && r.CutOff:
		return nil, run.TimeoutError(machine.TimeoutHeartbeat)
	case r.Error != nil && r.Error.Type == run.ErrorCanceled && a.attached && anyTimeout(&a.Call.Options) != "":
		// The SDK was connected to another host process before. That host interrupted the attempt for a
		// timeout, and was lost before it committed the failure.
		return nil, run.TimeoutError(anyTimeout(&a.Call.Options))
	case r.Error != nil && r.Pause:
		return nil, run.RefusedResult{Err: machine.ErrorOf(r.Error)}
	case r.Error != nil:
		failure := machine.ErrorOf(r.Error)
		run.NotesOf(failure).Stack = errortext.Cut(r.Stack, errortext.MaxStack)
		if r.RetryMs != nil {
			run.NotesOf(failure).RetryIn = max(r.RetryMs.Duration(), time.Millisecond)
		}
		return nil, failure
	case r.HasEffects():
		effects, err := managers.DecodeForeignEffects(r, run.SourceOf(a.run.Type))
		if err != nil {
			return nil, machine.InvalidEffects("effects", err)
		}
		a.effects = effects
	}
	return run.Encode("result of step "+a.Call.Name, machine.ValueOf(r.Value))
}

// anyTimeout guesses which timeout made an earlier host process interrupt an attempt. It returns the timeout's
// name, or "" if the step has no such timeout. It prefers the heartbeat timeout, because this process would have
// detected the other timeouts from the attempt's age.
func anyTimeout(o *machine.StepOptions) string {
	switch {
	case o.Heartbeat > 0:
		return machine.TimeoutHeartbeat
	case o.StartToClose > 0:
		return machine.TimeoutStartToClose
	case o.ScheduleToClose > 0:
		return machine.TimeoutScheduleToClose
	}
	return ""
}

func whyCanceled(cause error) string {
	switch {
	case errors.As(cause, new(run.TimeoutError)):
		return foreign.Timeout
	case errors.Is(cause, errStepCanceled), errors.As(cause, new(run.RefusedResult)):
		return foreign.Canceled
	case errors.Is(cause, ErrShutdown):
		return foreign.Shutdown
	}
	return foreign.Gone
}
