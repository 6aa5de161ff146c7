package attempt

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"runtime/debug"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/nilerror"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/seen"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/internal/worker/middleware"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/goroutines"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// The causes with which the context of a step is canceled.
var (
	errGone         = errors.New("the run is not the worker's any more")
	errStepCanceled = errors.New("the step is canceled")
)

// attempt is an attempt of a step on a worker. It waits until the worker has room, runs the step function, and
// reports one result to the run.
type attempt struct {
	machine.DueStep
	set     *Set
	worker  *Worker
	run     *run.Run
	foreign *foreign.Attempt // the attempt in the SDK; nil for Go code

	// attached is true if an SDK started the attempt while it was connected to another host process. The duration
	// (age) is how long the attempt had run by then.
	attached bool
	age      time.Duration
	ctx      context.Context
	cancel   context.CancelCauseFunc
	began    time.Time
	once     sync.Once // ensures that only one result is reported

	state   atomic.Int32 // whether the attempt waits, has begun or was withdrawn; see stateWaits
	hasSlot atomic.Bool
	// idStored is closed when the history has the step's effect id. It is nil if the history had the id at once.
	idStored <-chan struct{}
	// These fields track a step function that may never return; see abandon.go. The first flag is set just before
	// the function is called, and attempt.began is valid from then on. The channel is closed when attempt.execute returns.
	called, abandoned atomic.Bool
	returned          chan struct{}

	gaveEffectID atomic.Bool

	output  output
	effects managers.Effects
	trace   spans.Context // the run's trace, and later the attempt's own span

	mu      sync.Mutex
	beat    *time.Timer     // the heartbeat timeout; nil if the step has none
	details json.RawMessage // the latest heartbeat details
	due     *time.Timer     // fires when heartbeat details must be recorded; nil if there is nothing to record
	pace    time.Duration   // the current delay before heartbeat details are recorded
}

// execute is the goroutine of an attempt.
func (a *attempt) execute() {
	goroutines.GrowStack()
	defer close(a.returned)
	defer a.cancel(nil)
	if a.foreign != nil && a.foreign.Sent != nil {
		defer a.foreign.Sent()
	}
	if gate := a.worker.Gate; gate != nil {
		defer a.passGate(gate)()
	}
	if a.After > 0 && timing.Sleep(a.ctx, a.After) != nil {
		a.endsUnbegun()
		return
	}
	defer a.endTurn()
	if !a.awaitTurn() || !a.acquire() {
		return
	}
	defer a.freeSlot()
	if !a.awaitRecords() {
		return
	}
	a.worker.Slots.running.Add(1)
	defer a.worker.Slots.running.Add(-1)
	a.began = a.worker.Clock.Now().Add(-a.age)
	a.called.Store(true)
	ctx, release := a.limited()
	defer release()
	defer a.stopHeartbeats()
	defer a.stopOutput()
	var span spans.Span
	if spans.On() {
		ctx, span = a.startSpan(ctx)
	}
	ctx, known := seen.Attempt(ctx, a.worker.Session.MovedTo())
	defer known.End()
	out, err := a.call(context.WithValue(ctx, contextKey{}, a))
	if err == nil {
		a.warnIfShutDown()
		err = cmp.Or(a.checkNesting(out), a.complete(known))
	}
	err = a.stopAtRefusal(err)
	if cause := context.Cause(ctx); err != nil && cause != nil && errors.Is(err, ctx.Err()) {
		err = cause // the cause is more specific than ctx.Err()
	}
	if span != nil {
		a.endSpan(span, err)
	}
	a.freeSlot() // first, so that the leader learns with the result that the worker has room again
	if !a.report(out, err) && err == nil {
		a.succeededLate()
	}
}

// call calls the step function, and converts a panic to an error.
func (a *attempt) call(ctx context.Context) (out json.RawMessage, err error) {
	returned := false
	defer func() {
		p := recover()
		if p == nil && !returned {
			p = "the step called runtime.Goexit, or used the context of a workflow"
		}
		if p != nil {
			stack := string(debug.Stack())
			a.worker.Log.Logger.Error("step panicked", "run", a.run.ID, "step", a.Call.Name, "panic", fmt.Sprint(p), "stack", stack)
			out, err = nil, machine.NewError(run.ErrorPanic, fmt.Sprint(p), machine.StackDetails{Text: fmt.Sprint(p), Stack: stack})
		}
		if !returned {
			// Report here, because after runtime.Goexit control never returns to attempt.execute.
			a.report(out, err)
		}
	}()
	out, err = a.callWithMiddleware(ctx)
	returned = true
	if broken := nilerror.Check(err); broken != nil { // pause the run, because the step may have succeeded
		return nil, run.RefusedResult{Err: run.Invalid("%v", broken)}
	}
	return out, err
}

// report passes the attempt's result to the run, unless a result was reported before.
func (a *attempt) report(out json.RawMessage, err error) (first bool) {
	a.once.Do(func() {
		first = true
		res := &machine.Result{Seq: a.Seq, Attempt: a.Attempt, Began: a.began, Ended: a.worker.Clock.Now(), Heartbeat: a.lastDetails(), Foreign: a.foreign}
		if err == nil {
			res.Out, res.Effects = out, a.effects
			res.FirstBegan = a.FirstBegan
		} else {
			if refused, ok := errors.AsType[run.RefusedResult](err); ok {
				err, res.Pauses = refused.Err, true
			}
			res.Err = a.failure(err)
		}
		if res.Err != nil && res.Err.Type != run.ErrorCanceled {
			a.worker.Log.Logger.Log(a.worker.Base, a.levelOf(res.Err), "step failed",
				"run", a.run.ID, "workflow", a.run.Type, "step", a.Call.Name, "attempt", a.Attempt, "error", res.Err)
		}
		a.set.post(func() {
			if err != nil && res.Err == nil {
				if a.Suspect && a.state.Load() == stateBegun {
					a.addSuspectResult(machine.SuspectWaits)
				}
				a.recordHeartbeat()
				a.leave()
				return
			}
			a.leave()
			a.set.owner.MarkActive()
			a.set.owner.Driver().AddResult(res)
		})
		a.endTurn() // after a timeout, the function may never return
	})
	return first
}

// leave removes this attempt from the run's list of active attempts.
func (a *attempt) leave() {
	if a.set.bySeq[a.Seq] == a {
		delete(a.set.bySeq, a.Seq)
	}
}

// ErrShutdown is the cause with which the contexts of steps are canceled when the worker stops.
var ErrShutdown = errors.New("the worker shuts down")

// callWithMiddleware calls the step's function inside Options.Around.
func (a *attempt) callWithMiddleware(ctx context.Context) (json.RawMessage, error) {
	if a.foreign != nil {
		return attemptForeign(ctx, a.Call.Input)
	}
	if len(a.Around) == 0 {
		return a.Call.Func(ctx, a.Call.Input)
	}
	work := managers.Work{Name: a.Call.Name, Run: a.run.ID, Memo: a.Memo}
	return middleware.Call(ctx, a.Around, work, func(ctx context.Context) (json.RawMessage, error) {
		return a.Call.Func(ctx, a.Call.Input)
	})
}
