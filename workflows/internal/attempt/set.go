package attempt

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/spans"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/clustertime"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Worker has what all attempts in one session with the leader share.
type Worker struct {
	Slots   *Slots
	Base    context.Context // the parent of the steps' contexts
	Cluster run.Cluster     // stores the steps' output
	Clock   *clustertime.Clock
	Log     warnings.Reporter
	Gate    *foreign.Gate // can hold back new steps of an SDK in another language; nil for a worker in Go
	Session interface {
		run.RevisionGuard
		// TellLoad is called when the use of the slots has changed.
		TellLoad()
		// Silence returns how long the worker has not heard the leader.
		Silence() time.Duration
	}

	goroutines sync.WaitGroup
}

// Wait waits until all attempts have returned.
func (w *Worker) Wait() { w.goroutines.Wait() }

// Owner is the run that attempts belong to. Only PostOr may be called outside of the run's goroutine.
type Owner interface {
	// PostOr queues do for the run's goroutine, and reports false if the run has left the worker. If the run leaves
	// while do is queued, gone is called instead, unless it is nil.
	PostOr(do, gone func()) bool
	// Driver takes the attempts' results.
	Driver() *machine.Driver
	// MarkActive says that the run is not idle.
	MarkActive()
	// Trace returns the trace context for the run's new work.
	Trace() spans.Context
}

// Set has the attempts of one run. It implements machine.Attempts, which describes its methods. They belong to the
// run's goroutine, except IsWaiting.
type Set struct {
	worker  *Worker
	owner   Owner
	run     *run.Run    // attempts read only the fields that never change
	foreign foreign.Run // tracks the attempts in an SDK; nil for Go code

	bySeq    map[uint64]*attempt // by the sequence numbers of their steps
	waits    atomic.Int32        // number of attempts that wait for a slot
	stored   chan struct{}       // closed when the history has the effect ids that it lacks now; nil if no attempt waits for them
	onCommit []func()            // callbacks that wait for a commit; see afterCommit
}

// NewSet returns an empty set. The last argument is nil for Go code.
func NewSet(w *Worker, owner Owner, of *run.Run, sdk foreign.Run) Set {
	return Set{worker: w, owner: owner, run: of, foreign: sdk, bySeq: make(map[uint64]*attempt)}
}

func (s *Set) Len() int { return len(s.bySeq) }

func (s *Set) Has(seq uint64) bool { return s.bySeq[seq] != nil }

func (s *Set) HasBegun(seq uint64) bool {
	return s.Has(seq) && s.bySeq[seq].state.Load() == stateBegun
}

func (s *Set) HasFreeSlot() bool { return s.worker.Slots.InUse() < cap(s.worker.Slots.tokens) }

// IsWaiting reports whether an attempt waits for a slot.
func (s *Set) IsWaiting() bool { return s.waits.Load() > 0 }

// IsMovable reports whether another worker can begin all attempts instead.
func (s *Set) IsMovable() bool {
	for _, a := range s.bySeq {
		if !a.isMovable() {
			return false
		}
	}
	return true
}

func (s *Set) Follow(step machine.DueStep) bool {
	switch a := s.bySeq[step.Seq]; {
	case a == nil:
	case a.Attempt != step.Attempt:
		a.drop() // an earlier attempt
	default:
		if step.Canceled {
			a.interrupt(step.TimedOut)
		}
		return true
	}
	return s.attach(step)
}

// attach takes over an attempt that the SDK started while it was connected to another host. It reports whether there
// is such an attempt.
func (s *Set) attach(step machine.DueStep) bool {
	if s.foreign == nil {
		return false
	}
	inSDK := &foreign.Attempt{Seq: step.Seq, Number: step.Attempt}
	age, ok := s.foreign.Claim(inSDK)
	if !ok {
		return false
	}
	a := s.newAttempt(step)
	a.foreign, a.attached, a.age = inSDK, true, age
	a.state.Store(stateBegun)
	if step.Canceled {
		a.interrupt(step.TimedOut)
	}
	s.start(a)
	return true
}

func (s *Set) Begin(step machine.DueStep) {
	a := s.newAttempt(step)
	if s.foreign != nil {
		a.foreign = &foreign.Attempt{Seq: step.Seq, Number: step.Attempt}
	}
	s.start(a)
}

func (s *Set) newAttempt(step machine.DueStep) *attempt {
	a := &attempt{DueStep: step, set: s, worker: s.worker, run: s.run, trace: s.owner.Trace(), returned: make(chan struct{})}
	a.output.origin = outputOrigin(s.run, step.Seq)
	a.ctx, a.cancel = context.WithCancelCause(s.worker.Base)
	if a.Suspect && a.MayHaveBegun { // the attempt may have begun on a worker that then released the run
		a.recordSuspect(machine.SuspectWaits)
	}
	return a
}

func (s *Set) start(a *attempt) {
	s.bySeq[a.Seq] = a
	s.owner.MarkActive()
	s.holdUntilStored(a)
	a.joinStarts()
	if a.Call.IsRemote() {
		a.goHoldingInput()
		return
	}
	s.worker.goroutines.Go(a.execute)
}

// holdUntilStored makes a new attempt wait for the commit of the ids that the history still lacks.
func (s *Set) holdUntilStored(a *attempt) {
	switch {
	case !a.Unrecorded:
	case a.attached: // an older host has begun the step without its id
		s.owner.Driver().NeedIDs()
	default:
		if s.stored == nil {
			s.stored = make(chan struct{})
		}
		a.idStored = s.stored
	}
}

func (s *Set) ReleaseHeld() {
	if s.stored != nil {
		close(s.stored)
		s.stored = nil
	}
}

// DropHeld is called before a replay, because the code may then give the numbers of the held attempts to other steps.
func (s *Set) DropHeld() {
	for seq, a := range s.bySeq {
		if a.idStored != nil && a.idStored == s.stored {
			delete(s.bySeq, seq)
			a.drop()
		}
	}
	s.stored = nil
}

func (s *Set) DropUnless(isOpen func(seq uint64) bool) {
	for seq, a := range s.bySeq {
		if !isOpen(seq) {
			a.drop()
		}
	}
}

// Close drops all attempts, because the run has left the worker.
func (s *Set) Close() {
	for _, a := range s.bySeq {
		a.drop()
	}
	s.TellCommitted()
}

func (s *Set) Withdraw() {
	for seq, a := range s.bySeq {
		if a.isMovable() && a.state.CompareAndSwap(stateWaits, stateWithdrawn) {
			delete(s.bySeq, seq)
			a.cancel(errGone)
		}
	}
}

func (s *Set) Pin() bool {
	gate := s.worker.Gate
	if gate == nil {
		return true
	}
	gate.Pin()
	return !gate.IsClosed()
}

func (s *Set) Forget(inSDK *foreign.Attempt) { s.foreign.Forget(inSDK) }

func (s *Set) post(f func()) { s.owner.PostOr(f, nil) }

// afterCommit calls f when all step results that are queued so far are committed, or when the run has left the worker.
func (s *Set) afterCommit(f func()) {
	if !s.owner.PostOr(func() { s.onCommit = append(s.onCommit, f) }, f) {
		f()
	}
}

func (s *Set) TellCommitted() {
	for _, f := range s.onCommit {
		f()
	}
	s.onCommit = nil
}
