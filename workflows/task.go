package workflows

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
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/workflows/internal/goroutines"
)

// The causes with which the context of a step is canceled.
var (
	errGone         = errors.New("the run is not the worker's any more")
	errStepCanceled = errors.New("the step is canceled")
)

// task is an attempt of a step on a worker. It waits until the worker has room, runs the step function, and
// reports one result to the run.
type task struct {
	r       *live
	seq     uint64
	attempt int
	step    *stepCall
	ids     effectIDs
	memo    json.RawMessage
	around  []managers.Middleware
	asked   time.Time
	before  json.RawMessage  // the last heartbeat details of earlier attempts, or nil
	after   time.Duration    // backoff to wait before the attempt starts
	foreign *foreign.Attempt // the attempt in the SDK; nil for Go code
	// firstBegan is when the attempt's first call began. It is zero unless the task repeats it after a conflict.
	firstBegan time.Time
	// attached is true if an SDK started the attempt while it was connected to another host process. The duration
	// (age) is how long the attempt had run by then.
	attached bool
	age      time.Duration
	// These fields say whether the step may have crashed earlier workers; see task_crash_suspects.go.
	losses  int
	suspect bool
	blamed  bool

	ctx    context.Context
	cancel context.CancelCauseFunc
	began  time.Time
	once   sync.Once // ensures that only one result is reported

	state   atomic.Int32 // whether the attempt waits, has begun or was withdrawn; see taskWaits
	hasSlot atomic.Bool
	// idStored is closed when the history has the step's effect id. It is nil if the history had the id at once.
	idStored <-chan struct{}
	// These fields track a step function that may never return; see task_abandon.go. The first flag is set just before
	// the function is called, and task.began is valid from then on. The channel is closed when task.run returns.
	called, abandoned atomic.Bool
	returned          chan struct{}

	gaveEffectID atomic.Bool

	output  taskOutput
	effects managers.Effects
	trace   spans.Context // the run's trace, and later the attempt's own span

	mu      sync.Mutex
	beat    *time.Timer     // the heartbeat timeout; nil if the step has none
	details json.RawMessage // the latest heartbeat details
	due     *time.Timer     // fires when heartbeat details must be recorded; nil if there is nothing to record
	pace    time.Duration   // the current delay before heartbeat details are recorded
}

// result is the outcome of a step's attempt, or a report of its progress.
type result struct {
	seq          uint64
	attempt      int
	began, ended time.Time
	out          json.RawMessage
	err          *Error
	effects      managers.Effects
	heartbeat    json.RawMessage  // the latest heartbeat details
	goesOn       bool             // the attempt has not ended, or its end does not count
	postponed    bool             // an at-most-once step has not begun, and is left to the next host
	pauses       bool             // err pauses the run: the result was refused, or too large and uncaught
	lasting      bool             // the cluster has refused the effects, and a retry cannot help
	suspect      string           // set if the step may have crashed a worker; see StepRecord.Suspect
	foreign      *foreign.Attempt // the SDK's attempt that has ended, or nil

	// These fields belong to task_conflict.go.
	firstBegan time.Time // as in task
	conflicted bool      // another writer has changed a decider's stream before the commit
	repeated   bool      // a repeat of the attempt has replaced this result
}

// resultOf returns a result for the step's current attempt, without running the step.
func (r *live) resultOf(o *op, err *Error) *result {
	now := r.h.clock.Now()
	return &result{seq: o.seq, attempt: o.attempt, began: now, ended: now, err: err}
}

// unrecordedRetry describes a retry whose preceding failure is not recorded, because the history is nearly full, or
// because the failure was a decider's conflict.
type unrecordedRetry struct {
	after      time.Duration
	heartbeat  json.RawMessage // the previous attempt's heartbeat details, or nil
	firstBegan time.Time       // as in task
}

// begin starts a task for the step's current attempt. The second argument is nil unless the previous failure was
// left out of the history.
func (r *live) begin(o *op, again *unrecordedRetry) {
	t := r.newTask(o)
	if r.foreign != nil {
		t.foreign = &foreign.Attempt{Seq: o.seq, Number: o.attempt}
	}
	if again != nil {
		t.after, t.firstBegan = again.after, again.firstBegan
		if again.heartbeat != nil {
			t.before = again.heartbeat
		}
	}
	r.start(t)
}

func (r *live) newTask(o *op) *task {
	t := &task{r: r, seq: o.seq, attempt: o.attempt, step: o.step, ids: o.m.effectIDs(o), asked: o.asked, before: o.heartbeat, trace: r.traceNow()}
	t.output.origin = r.outputOrigin(o.seq)
	t.returned = make(chan struct{})
	t.memo, t.around = o.m.begun.Memo, o.m.def.options.Around
	t.ctx, t.cancel = context.WithCancelCause(r.h.base)
	t.takeSuspicion(o)
	return t
}

func (r *live) start(t *task) {
	r.tasks[t.seq] = t
	r.h.markActive(r)
	r.holdUntilStored(t)
	t.joinStarts()
	if t.step.remote != nil {
		t.goHoldingInput()
		return
	}
	r.h.tasks.Go(t.run)
}

// run is the goroutine of a task.
func (t *task) run() {
	goroutines.GrowStack()
	defer close(t.returned)
	defer t.cancel(nil)
	if t.foreign != nil && t.foreign.Sent != nil {
		defer t.foreign.Sent()
	}
	if gate := t.r.h.gate; gate != nil {
		defer t.passGate(gate)()
	}
	if t.after > 0 && timing.Sleep(t.ctx, t.after) != nil {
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
	stats := &t.r.h.stats
	stats.steps.Add(1)
	defer stats.steps.Add(-1)
	t.began = t.r.h.clock.Now().Add(-t.age)
	t.called.Store(true)
	ctx, release := t.limited()
	defer release()
	defer t.stopHeartbeats()
	defer t.stopOutput()
	var span spans.Span
	if spans.On() {
		ctx, span = t.startSpan(ctx)
	}
	out, err := t.call(context.WithValue(ctx, taskKey{}, t))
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
func (t *task) call(ctx context.Context) (out json.RawMessage, err error) {
	returned := false
	defer func() {
		p := recover()
		if p == nil && !returned {
			p = "the step called runtime.Goexit, or used the context of a workflow"
		}
		if p != nil {
			stack := string(debug.Stack())
			t.r.h.cfg.Logger.Error("step panicked", "run", t.r.run.ID, "step", t.step.name, "panic", fmt.Sprint(p), "stack", stack)
			out, err = nil, NewError(ErrorPanic, fmt.Sprint(p), stackDetails{Text: fmt.Sprint(p), Stack: stack})
		}
		if !returned {
			// Report here, because after runtime.Goexit control never returns to task.run.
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
func (t *task) report(out json.RawMessage, err error) (first bool) {
	t.once.Do(func() {
		first = true
		res := &result{seq: t.seq, attempt: t.attempt, began: t.began, ended: t.r.h.clock.Now(), heartbeat: t.lastDetails(), foreign: t.foreign}
		if err == nil {
			res.out, res.effects = out, t.effects
			res.firstBegan = t.firstBegan
		} else {
			if refused, ok := errors.AsType[run.RefusedResult](err); ok {
				err, res.pauses = refused.Err, true
			}
			res.err = t.failure(err)
		}
		if res.err != nil && res.err.Type != ErrorCanceled {
			t.r.h.cfg.Logger.Log(t.r.h.base, t.levelOf(res.err), "step failed",
				"run", t.r.run.ID, "workflow", t.r.run.Type, "step", t.step.name, "attempt", t.attempt, "error", res.err)
		}
		t.r.post(func() {
			if err != nil && res.err == nil {
				if t.suspect && t.state.Load() == taskBegun {
					t.addSuspectResult(suspectWaits)
				}
				t.recordHeartbeat()
				t.leave()
				return
			}
			t.leave()
			t.r.h.markActive(t.r)
			t.r.results = append(t.r.results, res)
		})
		t.endTurn() // after a timeout, the function may never return
	})
	return first
}

// leave removes this attempt from the run's list of active attempts.
func (t *task) leave() {
	if t.r.tasks[t.seq] == t {
		delete(t.r.tasks, t.seq)
	}
}
