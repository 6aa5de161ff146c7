package workflows

import (
	"time"

	"github.com/edri-io/edri/workflows/internal/machine"
)

// Context replaces context.Context in a workflow's code. It belongs to one run, and cancels the
// operations that use it. Use it only in the run's code, never in a goroutine or a step.
type Context = machine.Context

// WithCancel returns a child context and a function that cancels it.
func WithCancel(ctx Context) (_ Context, cancel func()) { return machine.WithCancel(ctx) }

// WithTimeout returns a context that is canceled after d, or earlier by cancel. The cluster keeps
// the timer, so it survives crashes. If the timer cannot be set, for example for more than 100
// years, the context is canceled at once and Err says why.
//
// A step that is under way is only asked to end, and the workflow still gets its result. See WithHardTimeout.
func WithTimeout(ctx Context, d time.Duration) (_ Context, cancel func()) {
	return machine.WithTimeout(ctx, d)
}

// WithDeadline is like WithTimeout, with a deadline on the run's clock; see Now.
func WithDeadline(ctx Context, t time.Time) (_ Context, cancel func()) {
	return machine.WithTimeout(ctx, t.Sub(machine.Now(ctx)))
}

// WithHardTimeout is like WithTimeout, and also ends the wait for a step that ignores its context. If the
// function has not returned a second after the timeout, the step fails with ErrorCanceled. Its result and
// effects are then discarded, although it may still change other systems.
//
// In a run that began below feature level 5, WithHardTimeout is the same as WithTimeout.
func WithHardTimeout(ctx Context, d time.Duration) (_ Context, cancel func()) {
	return machine.WithHardTimeout(ctx, d)
}

// WithoutCancel returns a context of the same run that is not canceled with ctx. Use it for
// cleanup.
func WithoutCancel(ctx Context) Context { return machine.WithoutCancel(ctx) }

// RunInfo describes the current run.
type RunInfo = machine.RunInfo

// Info describes the current run.
func Info(ctx Context) RunInfo { return machine.Info(ctx) }
