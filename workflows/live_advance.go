package workflows

import (
	"math/rand/v2"
	"slices"

	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/managers"
)

// These limits keep each advance (a commit of a run's progress) within a commit's 4 MiB and 1,000 operations. The
// worker passes inputs to the workflow's code while the new history records and the step's effects stay below
// maxFedRecords and maxFedBytes. If the code then makes more records than maxAdvanceRecords and maxAdvanceBytes allow,
// the rest goes into later commits. The inputs themselves are always in the first commit.
const (
	maxFedRecords     = 400
	maxFedBytes       = 1 << 20
	maxAdvanceRecords = 500
	maxAdvanceBytes   = 3 << 19
)

// advance passes the waiting inputs, such as signals and step results, to the workflow's code. It returns
// the progress to commit, or nil if there is nothing to commit.
func (r *live) advance() *run.Advance {
	m := r.m
	a := r.newAdvance()
	m.checkStrayGoroutine()
	switch {
	case len(m.out) > 0: // first commit the records that earlier inputs have caused
	case r.run.Rules >= replayrules.AllInputs:
		r.callOnce(a)
	default:
		r.callEach(a)
	}
	if r.callsAgain() {
		return nil
	}
	r.pinBeforeStart()
	var more bool
	a.Records, more = m.take(r.recordable(), &a.Effects)
	if m.end != nil && m.end.Status != Continued && r.run.Rules >= replayrules.AllInputs {
		a.Strict = !r.endedBefore
	}
	switch {
	case more:
		a.Busy = true
	case m.halt != nil:
		r.reportHalt(a)
	case m.end != nil && r.sendAhead(a):
		a.Busy = true
	case m.end != nil:
		r.insistOnEnd(a)
	default:
		a.Busy = m.underway > 0 || m.call.open
		m.stillBlocks()
		if len(m.blocks) > 0 {
			a.Block = &Block{Reason: reasonStepFailed, Details: run.MustMarshal(m.blocks)}
			m.blocks = nil
		}
	}
	if !more || r.draining {
		r.recordIDs(a)
		r.noteChangedInputs(a)
	}
	if last := lastEventOf(a.Records); more && last != nil && m.rules() >= replayrules.Defaults07 {
		last.AddWords(ids.MoreFollows)
	}
	if len(a.Records) == 0 && len(a.Carry) == 0 && a.Block == nil && !r.beginsByWaiting(a) {
		r.forgetBatch()
		r.batch = nil
		return nil
	}
	r.unreceived, r.unreceivedBytes = m.unreceived()
	a.Unreceived, a.UnreceivedBytes = r.unreceived, r.unreceivedBytes
	a.Unread = m.unreadByName()
	a.Signals = m.awaitedSignals()
	r.reportUnfinished(a)
	r.locateOutputResult(a)
	return a
}

// recordable returns how many of the new history records may be committed. If the run is about to leave this worker,
// the count ends before the start of an at-most-once step. The next worker then replays the run, records the start and
// runs the step. But if later records must not be lost, this worker records the start and runs the step itself.
func (r *live) recordable() int {
	m := r.m
	if !r.draining || r.announced || len(r.tasks)+len(r.results)+len(r.front)+len(m.blocks) > 0 || m.halted() || m.call.open {
		return len(m.out)
	}
	if start := slices.IndexFunc(m.out, isStart); start >= m.fed {
		return start
	}
	return len(m.out)
}

func isStart(r run.Record) bool { return r.Kind == KindStepStarted }

// beginsByWaiting reports whether the worker must send its first commit for a run even without history records. Until
// that commit, the cluster assumes that the run is busy, and does not know which signals the run waits for.
func (r *live) beginsByWaiting(a *run.Advance) bool {
	if r.run.Advance > 0 || r.m.halted() {
		return false
	}
	return !a.Busy || len(r.m.awaitedSignals()) > 0
}

// callOnce runs the workflow's code once with all waiting inputs. If the inputs from the run's inbox need
// several commits, the code runs only when the last of these commits is built. Inputs that would overtake an update
// wait for the next commit.
func (r *live) callOnce(a *run.Advance) {
	m := r.m
	if m.halted() || !m.call.open && len(m.left)+len(r.front)+len(r.entries)+len(r.results) == 0 {
		return
	}
	isAgain := len(m.left) > 0
	// After a refusal, the code gets all inputs at once. Otherwise it could again end before it has seen them.
	keepsOrder := len(r.front) == 0
	m.callAt(r.h.clock.Now())
	for bytes := 0; m.halt == nil; {
		if keepsOrder && r.nextOvertakesUpdate() {
			isAgain = false
			break
		}
		if isAgain && !r.nextIsEntry() {
			break // a step's result must wait until the code has asked for the step
		}
		if !r.hasRoom(bytes) && len(m.call.late) == 0 {
			if r.nextIsEntry() {
				m.holdCall()
				return
			}
			break
		}
		n, ok := r.giveNext(a)
		if !ok {
			break
		}
		bytes += n
	}
	r.callWatched()
	if isAgain {
		r.callOnce(a)
	}
}

func (r *live) newAdvance() *run.Advance {
	a := &run.Advance{
		Run: r.run.ID, Number: r.run.Number, Advance: r.run.Advance + 1, Nonce: rand.Uint64(),
		Unreceived: r.unreceived, UnreceivedBytes: r.unreceivedBytes,
	}
	if r.run.Advance == 0 && r.run.Rules >= replayrules.AllInputs {
		a.Rules, a.Version = r.run.Rules, r.run.Version
	}
	if a.Rules >= replayrules.Defaults07 {
		a.GracePeriod = r.def.gracePeriod()
	}
	return a
}

// endOf returns the End command in a commit of a run's progress, or nil if the commit does not end the run.
func endOf(a *run.Advance) *run.End {
	for i := range a.Records {
		if end, ok := a.Records[i].Do.(run.End); ok {
			return &end
		}
	}
	return nil
}

// reportHalt is called when the workflow's code cannot continue. It makes the next commit pause the run, or
// fail the run after a panic if Options.PanicFails is set. A paused run is marked as busy, so that a worker
// runs its code after a resume even without a new input.
func (r *live) reportHalt(a *run.Advance) {
	f := r.m.halt
	if f.reason == reasonDivergence && !f.keepsInputs {
		// The code may differ at inputs that the replay has left for this call, as after a retry. If the history cannot be
		// read, the pause only lacks its question.
		_ = r.m.askAtDivergence(r.history())
		a.Records, a.Effects = nil, managers.Effects{}
	}
	if f.reason == reasonPanic && r.def.options.PanicFails {
		e := run.ToError(f.err)
		a.Records = append(a.Records, run.Record{
			Kind: KindFailed, Time: r.m.now, Data: run.MustMarshal(run.EndRecord{Error: e}),
			Do: run.End{Status: Failed, Err: e, Insist: true},
		})
		return
	}
	a.Busy, a.Block = true, &Block{Reason: f.reason, Details: f.encodeDetails()}
}

// insistOnEnd sets End.Insist, which ends the run although its inbox has unread inputs. It does so if the
// workflow's code can no longer see these inputs. For a run that follows replayrules.AllInputs it always
// does so, because the cluster refuses the commit if the code has missed an important input.
func (r *live) insistOnEnd(a *run.Advance) {
	if !r.insist && len(r.entries) == 0 && r.run.Rules < replayrules.AllInputs {
		return
	}
	for i := range a.Records {
		if end, ok := a.Records[i].Do.(run.End); ok {
			end.Insist = true
			a.Records[i].Do = end
		}
	}
}

// startAndCancelSteps starts and cancels the steps for which the workflow's code has requested it (machine.todo). It
// reports whether another commit is due, for example because a step has failed at once.
func (r *live) startAndCancelSteps() (again bool) {
	r.tellCommitted()
	todo := r.m.todo
	r.m.todo, r.announced = nil, false
	if r.m.resolved {
		r.endResolved()
	}
	for _, o := range todo {
		if o.done || o.state != opAsked {
			continue
		}
		t := r.tasks[o.seq]
		if t != nil && t.attempt != o.attempt {
			t.drop() // the task belongs to an earlier attempt
			t = nil
		}
		switch {
		case t != nil && o.canceled:
			t.interrupt(o)
		case t != nil, r.attach(o):
		case o.lost && r.refusedOnce:
			// The cluster has refused the commit with the step's result. The run stays paused, and shows that cause.
		case o.lost:
			r.results = append(r.results, r.resultOf(o, outcomeUnknown(o.name)))
			again = true
		case o.canceled:
			r.results = append(r.results, r.resultOf(o, run.Cancellation(notUnderWay)))
			again = true
		case o.step.once() && len(r.m.out) > 0:
			// The step must wait until its start is recorded; see recordable.
			r.m.todo = append(r.m.todo, o)
		case r.draining && !o.step.once():
			// Leave the step to the next worker. An at-most-once step must run here, because its start is recorded.
		default:
			r.begin(o, nil)
		}
	}
	r.releaseStored()
	return again || r.recording.due
}
