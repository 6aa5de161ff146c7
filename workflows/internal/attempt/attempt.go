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

	state   atomic.Int32 // whether the attempt waits, has begun or was withdrawn; see taskWaits
	hasSlot atomic.Bool
	// idStored is closed when the history has the step's effect id. It is nil if the history had the id at once.
	idStored <-chan struct{}
	// These fields track a step function that may never return; see task_abandon.go. The first flag is set just before
	// the function is called, and task.began is valid from then on. The channel is closed when task.execute returns.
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

// execute is the goroutine of a task.
func (t *attempt) execute() {
	goroutines.GrowStack()
	defer close(t.returned)
	defer t.cancel(nil)
	if t.foreign != nil && t.foreign.Sent != nil {
		defer t.foreign.Sent()
	}
	if gate := t.worker.Gate; gate != nil {
		defer t.passGate(gate)()
	}
	if t.After > 0 && timing.Sleep(t.ctx, t.After) != nil {
		t.endsUnbegun()
		return
	}
	defer t.endTurn()
	if !t.awaitTurn() || !t.acquire() {
		return
	}
	defer t.freeSlot()
	if !t.awaitRecords() {
		return
	}
	t.worker.Slots.running.Add(1)
	defer t.worker.Slots.running.Add(-1)
	t.began = t.worker.Clock.Now().Add(-t.age)
	t.called.Store(true)
	ctx, release := t.limited()
	defer release()
	defer t.stopHeartbeats()
	defer t.stopOutput()
	var span spans.Span
	if spans.On() {
		ctx, span = t.startSpan(ctx)
	}
	out, err := t.call(context.WithValue(ctx, contextKey{}, t))
	if err == nil {
		t.warnIfShutDown()
		err = cmp.Or(t.checkNesting(out), t.complete())
	}
	err = t.stopAtRefusal(err)
	if cause := context.Cause(ctx); err != nil && cause != nil && errors.Is(err, ctx.Err()) {
		err = cause // the cause is more specific than ctx.Err()
	}
	if span != nil {
		t.endSpan(span, err)
	}
	t.freeSlot() // first, so that the leader learns with the result that the worker has room again
	if !t.report(out, err) && err == nil {
		t.succeededLate()
	}
}

// call calls the step function, and converts a panic to an error.
func (t *attempt) call(ctx context.Context) (out json.RawMessage, err error) {
	returned := false
	defer func() {
		p := recover()
		if p == nil && !returned {
			p = "the step called runtime.Goexit, or used the context of a workflow"
		}
		if p != nil {
			stack := string(debug.Stack())
			t.worker.Log.Logger.Error("step panicked", "run", t.run.ID, "step", t.Call.Name, "panic", fmt.Sprint(p), "stack", stack)
			out, err = nil, machine.NewError(run.ErrorPanic, fmt.Sprint(p), machine.StackDetails{Text: fmt.Sprint(p), Stack: stack})
		}
		if !returned {
			// Report here, because after runtime.Goexit control never returns to task.execute.
			t.report(out, err)
		}
	}()
	out, err = t.callWithMiddleware(ctx)
	returned = true
	if broken := nilerror.Check(err); broken != nil { // pause the run, because the step may have succeeded
		return nil, run.RefusedResult{Err: run.Invalid("%v", broken)}
	}
	return out, err
}

// report passes the attempt's result to the run, unless a result was reported before.
func (t *attempt) report(out json.RawMessage, err error) (first bool) {
	t.once.Do(func() {
		first = true
		res := &machine.Result{Seq: t.Seq, Attempt: t.Attempt, Began: t.began, Ended: t.worker.Clock.Now(), Heartbeat: t.lastDetails(), Foreign: t.foreign}
		if err == nil {
			res.Out, res.Effects = out, t.effects
			res.FirstBegan = t.FirstBegan
		} else {
			if refused, ok := errors.AsType[run.RefusedResult](err); ok {
				err, res.Pauses = refused.Err, true
			}
			res.Err = t.failure(err)
		}
		if res.Err != nil && res.Err.Type != run.ErrorCanceled {
			t.worker.Log.Logger.Log(t.worker.Base, t.levelOf(res.Err), "step failed",
				"run", t.run.ID, "workflow", t.run.Type, "step", t.Call.Name, "attempt", t.Attempt, "error", res.Err)
		}
		t.set.post(func() {
			if err != nil && res.Err == nil {
				if t.Suspect && t.state.Load() == stateBegun {
					t.addSuspectResult(machine.SuspectWaits)
				}
				t.recordHeartbeat()
				t.leave()
				return
			}
			t.leave()
			t.set.owner.MarkActive()
			t.set.owner.Driver().AddResult(res)
		})
		t.endTurn() // after a timeout, the function may never return
	})
	return first
}

// leave removes this attempt from the run's list of active attempts.
func (t *attempt) leave() {
	if t.set.bySeq[t.Seq] == t {
		delete(t.set.bySeq, t.Seq)
	}
}

// ErrShutdown is the cause with which the contexts of steps are canceled when the worker stops.
var ErrShutdown = errors.New("the worker shuts down")

// callWithMiddleware calls the step's function inside Options.Around.
func (t *attempt) callWithMiddleware(ctx context.Context) (json.RawMessage, error) {
	if t.foreign != nil {
		return attemptForeign(ctx, t.Call.Input)
	}
	if len(t.Around) == 0 {
		return t.Call.Func(ctx, t.Call.Input)
	}
	work := managers.Work{Name: t.Call.Name, Run: t.run.ID, Memo: t.Memo}
	return middleware.Call(ctx, t.Around, work, func(ctx context.Context) (json.RawMessage, error) {
		return t.Call.Func(ctx, t.Call.Input)
	})
}
