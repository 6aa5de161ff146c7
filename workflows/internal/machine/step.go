package machine

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
)

// stepStates takes a run's steps through their states; see Op. The files step* have its methods.
type stepStates struct {
	underway  int // number of steps that are running or ready to run
	stepLimit stepLimit
	todo      []*Op         // steps that a worker has to begin, or to cancel
	blocks    []stepBlocked // blocked steps that no commit has reported yet
	resolved  bool          // a person gave a step its result

	// The parts of the machine that it uses.
	call     *call
	calls    *callLog
	clock    *clock
	ops      *opTable
	outcome  *outcome
	oversize *oversize
	recorder *recorder
	replay   *replay
	rules    *rules
	run      *run.Run
}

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
	Queue    *run.Queue
	Key      string
	Priority int
	// RecordInput keeps the input in the history, for people to read. By default only its digest is kept.
	RecordInput bool
}

// Step is a Step without its type parameters.
type Step struct {
	Name    string
	Options StepOptions
	// NamedRetry is the retry policy as the last call of With has named it, or nil; see step_stored.go.
	NamedRetry *Retry
	// Func runs the step's Go function. It is nil if the function is in another language.
	Func func(ctx context.Context, input json.RawMessage) (json.RawMessage, error)
	// Check returns an error if the workflow's code cannot decode a result.
	Check func(result json.RawMessage) error
	Err   error // set if the arguments of NewStep were invalid
}

// stepCall is one call of a step: the step's definition and its input.
type stepCall struct {
	*Step
	Input  json.RawMessage
	remote *remoteInput // the input's digest, if the input itself stays in an SDK
}

// Once reports whether the step runs at most once.
func (s *Step) Once() bool { return s.Options.Retry.Attempts == 1 }

// begin starts an attempt of a step, or first makes the step wait in its queue if it has a queue. The step
// must not be counted in s.underway.
func (s *stepStates) begin(o *Op) {
	switch {
	case s.calls.hold(o):
	case s.needsPermit(o):
		s.askPermit(o)
	default:
		s.proceed(o)
	}
}

// proceed starts an attempt of a step without waiting in the step's queue.
func (s *stepStates) proceed(o *Op) {
	o.lost = false
	s.followUnrecordedStart(o)
	if o.step.Once() {
		s.emitStarted(o)
	}
	o.ask()
}

// startTotalTimeout starts the step's ScheduleToClose timeout, which covers all attempts.
func (o *Op) startTotalTimeout() {
	if o.step.Options.ScheduleToClose > 0 {
		o.asked = o.m.clock.time()
	}
}

// emitStarted records the start of an at-most-once step.
func (s *stepStates) emitStarted(o *Op) {
	s.recorder.emitOpen(o, run.KindStepStarted, o.stepData(&run.StepRecord{Seq: o.seq, Name: o.name, Attempt: o.attempt, Started: s.clock.now}), nil)
	o.lost = s.calls.begunBefore(o) || o.opened.at != 0
}

func (s *stepStates) applyStep(in input, r run.StepRecord) {
	o := s.recorder.find(in, r.Seq, opStep)
	if s.outcome.halt != nil {
		return
	}
	if o == nil || o.name != r.Name && !s.calls.isSameWork(o, in.at) {
		asked, id := "", []byte(nil)
		if o != nil {
			asked, id = o.asking(), o.identity()
		}
		if in.data == nil {
			in.data = run.AppendStep(nil, &r)
		}
		s.outcome.diverge(recorded{kind: in.kind, data: in.data, revision: in.at}, asked, id)
		return
	}
	if o.state == opQueued {
		s.beginFirst(o) // a worker with a different maxSteps started the step earlier
	}
	o.applySuspicion(in.kind, &r)
	o.attempt = r.Attempt
	o.inDoubt = o.inDoubt || hidesOutcome(r.Error)
	o.hasFailed = o.hasFailed || (r.RetryIn != "" || r.Blocks) && failedUnderWay(r.Error)
	o.replayed = in.at != 0
	s.replay.matched = max(s.replay.matched, o.seq)
	if r.Input != nil {
		o.inputRecorded = bytes.Equal(r.Input, o.step.Input)
	}
	if r.Heartbeat != nil && (in.at == 0 || in.at >= s.calls.inputs.protection.renewed[o.seq]) {
		o.heartbeat = r.Heartbeat
	}
	o.claims = o.claims && in.kind == run.KindStepHeartbeat
	switch {
	case in.kind == run.KindStepHeartbeat:
	case in.kind == run.KindStepCompleted:
		o.resolve(r.Result, nil)
	case r.RetryIn != "":
		o.leaveAsked(opBackoff)
	case r.Blocks, s.replay.undone[in.at] != 0:
		o.block(r.Error)
	case r.Error == nil:
		o.resolve(nil, &run.Error{Type: run.Anonymous})
	default:
		s.oversize.noteOversize(o, r.Error)
		o.resolve(nil, r.Error)
	}
}

// applyWorkerLost handles the news that the run's worker is gone. It ends the attempt of each step that was
// under way. See also step_suspects.go.
func (s *stepStates) applyWorkerLost(in input) {
	for _, o := range s.ops.openSteps() {
		if o.state != opAsked {
			continue
		}
		s.followLostAttempt(o)
		retry := &o.step.Options.Retry
		lost := workerLost(o.name)
		undone := s.replay.undone[in.at] != 0
		s.dropPermit(o)
		unbegun := o.step.Once() && s.call.begins
		o.inDoubt = o.inDoubt || !unbegun
		switch {
		case unbegun:
			// The lost worker cannot have run this step. The workflow's code asks for it only now, and its
			// start must be committed first.
		case undone && retry.Attempts > 0 && o.attempt >= retry.Attempts:
			o.restartsBy = s.replay.undone[in.at]
			o.block(lost)
		case o.step.Once():
			o.resolve(nil, outcomeUnknown(o.name))
		case retry.Attempts == 0 || o.attempt < retry.Attempts:
			o.attempt++
			o.suspicion.lose()
			if !o.canceled && s.needsPermit(o) {
				s.underway--
				s.askPermit(o)
			} else {
				s.todo = append(s.todo, o)
			}
		case retry.Exhausted == Pause && !o.canceled:
			o.block(lost)
			s.blocks = append(s.blocks, stepBlocked{o.seq, o.name, lost})
		default:
			o.resolve(nil, lost)
		}
	}
}

func outcomeUnknown(step string) *run.Error {
	return &run.Error{
		Type: run.ErrorUnknown, Final: true,
		Message: fmt.Sprintf("step %s began, and its worker is gone: whether it took effect is not known", step),
	}
}

// applyRetry restarts the blocked steps from their first attempt.
func (s *stepStates) applyRetry() {
	for _, o := range s.ops.openSteps() {
		if o.state == opBlocked && !o.awaitsRetry() && !o.restartsLater() {
			o.attempt = 1
			o.suspicion = suspicion{losses: o.suspicion.losses}
			o.startTotalTimeout()
			s.begin(o)
		}
	}
}

// stepBlocked describes, in Block.Details, a step that has no attempts left.
type stepBlocked struct {
	Seq   uint64     `json:"seq"`
	Name  string     `json:"name"`
	Error *run.Error `json:"error"`
}

const reasonStepFailed = "step failed"

// StartStep implements workflows.Step.Start.
func StartStep(ctx Context, spec *Step, in any, reader lossless.Reader) *Op {
	m := ctx.s.m
	m.enterChanging()
	o := m.open(ctx.s, opStep, spec.Name)
	if o.done {
		return o
	}
	call, err := m.newStepCall(o, spec, in, reader)
	if spec.Err != nil {
		err = run.Refusal(spec.Err)
	}
	if err == nil {
		err = spec.Options.checkQueue()
	}
	if err != nil {
		if o.state != opQueued {
			o.state = opBlocked // so that o.resolve does not decrement m.steps.underway
		}
		o.resolve(nil, err)
		return o
	}
	o.step = call
	m.steps.queueOrBegin(o)
	return o
}

// The names of a step's timeouts, as they appear in the details of an ErrorTimeout.
const (
	TimeoutScheduleToStart = "schedule_to_start"
	TimeoutStartToClose    = "start_to_close"
	TimeoutScheduleToClose = "schedule_to_close"
	TimeoutHeartbeat       = "heartbeat"
)

// A run may ask for any number of steps, but only maxSteps are in progress at a time. The others wait in
// the order in which the workflow's code asked for them. When a step has its result, the next step starts.
// This depends only on the inputs, so each replay has the same order.
//
// In earlier versions of this package, a run had up to maxOpen steps under way, and a further step failed. A replay
// must know which behaviour applies. So the run records a version (changeSteps) when a step first has to wait, as
// workflow code does with Version.

// changeSteps names the change of behaviour (see Version) that makes steps beyond maxSteps wait.
const changeSteps = "edri.steps"

// stepLimit tracks the steps of a run that are in progress, and the steps that wait because of maxSteps.
type stepLimit struct {
	begun   int // number of steps that have started and have no result yet
	waiting int
	queue   []*Op // the waiting steps; may also contain steps that no longer wait
}

// openNow returns the number of operations that count toward maxOpen.
func (s *stepStates) openNow() int { return len(s.ops.open) - s.stepLimit.waiting }

// mustWait reports whether a new step must wait for other steps to finish. It never waits if no step is in
// progress, because the other open operations may never end.
func (s *stepStates) mustWait() bool {
	return !s.hasRoomForStep() && s.stepLimit.begun > 0 && s.recorder.version(changeSteps, 0, 1) == 1
}

func (s *stepStates) hasRoomForStep() bool {
	return s.stepLimit.begun < maxSteps && s.openNow() < maxOpen
}

// queueOrBegin starts a new step, or queues it if it must wait.
func (s *stepStates) queueOrBegin(o *Op) {
	if o.state == opQueued {
		s.stepLimit.queue = append(s.stepLimit.queue, o)
		return
	}
	s.beginFirst(o)
}

// beginFirst starts the first attempt of a step.
func (s *stepStates) beginFirst(o *Op) {
	if o.state == opQueued {
		s.stepLimit.waiting--
	}
	s.stepLimit.begun++
	s.calls.identifyStep(o)
	o.begun = true
	o.attempt = 1
	o.startTotalTimeout()
	s.begin(o)
}

// startQueuedSteps is called when an operation is done. It starts as many queued steps as the limits now allow.
func (s *stepStates) startQueuedSteps(o *Op) {
	if o.state == opQueued {
		s.stepLimit.waiting--
	}
	if o.begun {
		s.stepLimit.begun--
	}
	for q := &s.stepLimit.queue; len(*q) > 0 && s.hasRoomForStep(); {
		next := (*q)[0]
		*q = (*q)[1:]
		// Skip steps that no longer wait, or that are about to be canceled.
		if next.state == opQueued && !next.done && next.scope.err == nil {
			s.beginFirst(next)
		}
	}
}
