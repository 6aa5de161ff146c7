package machine

import (
	"bytes"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// A step may crash its worker, and all other steps on that worker are lost with it. A step becomes a suspect if it
// has lost its worker twice in a row, or has lost one worker and has only one attempt left. Suspects run one at a
// time (workflows/internal/attempt/crash_gate.go). Before a suspect starts, it records which other steps are running. If the worker is lost
// again, the next worker decides from that record:
//
//	the suspect                      the loss
//	was the worker's only step       is its failure, and its earlier losses count too
//	ran beside steps without a loss  is its failure, but uses no attempt
//	ran beside steps with a loss     does not count
//	waited for its turn              does not count
//
// The decision is recorded as an ordinary event of the step, before KindWorkerLost. So all releases replay it in
// the same way.
//
// The worker decides, because only it knows a run's steps. The wait for a turn is limited, or two ordinary crashes
// would make 100 steps of an hour take 100 hours. The limit grows with each loss, so a slow culprit is found too. Ten
// blames in a row pause the run, which also stops a culprit with unlimited attempts. Other steps go on during a
// suspect's turn, because one long suspect would otherwise stall its worker.

// Values of StepRecord.Suspect, the state of a step that may have crashed its worker.
const (
	SuspectWaits  = "waits"
	SuspectShared = "shared"
	SuspectOnly   = "only"
	SuspectAlone  = "alone"
	// suspectSpared says that the step is not blamed for a lost worker. Its record lowers the attempt number by one.
	// The following KindWorkerLost raises it again, so the lost worker costs the step no attempt.
	suspectSpared = "spared"
	suspectBlamed = "blamed"
)

const (
	SuspectLosses = 2
	// maxBlames is how many worker crashes in a row one step may be found to have caused. Then the run is
	// paused, even if the step has attempts left.
	maxBlames = 10
	// A step that is blamed for a worker's crash waits before its next attempt. The wait doubles with each crash.
	// The step's own retry policy could let it crash workers too often.
	firstBlameWait   = time.Second
	longestBlameWait = 10 * time.Minute
)

// suspicion tracks the workers that were lost while they had a step. It is derived from the history.
type suspicion struct {
	losses    int    // consecutive attempts that may have started, and whose worker was lost
	blames    int    // consecutive lost workers that were blamed on this step
	uncounted int    // lost attempts that do not count, because another step may be the cause
	state     string // the last StepRecord.Suspect of the attempt
}

func (o *Op) isLastAttempt() bool {
	limit := o.step.Options.Retry.Attempts
	return limit > 0 && o.attempt >= limit
}

func (o *Op) isSuspect() bool {
	return o.suspicion.losses >= SuspectLosses || o.suspicion.losses > 0 && o.isLastAttempt()
}

// mayHaveBegun reports whether some worker may have run the attempt.
func (o *Op) mayHaveBegun() bool {
	return !o.isSuspect() || o.suspicion.state != "" && o.suspicion.state != SuspectWaits
}

// countedAttempts returns how many attempts count toward the limit of the step's retry policy, once res is applied.
func (o *Op) countedAttempts(res *Result) int {
	switch {
	case res.Suspect != suspectBlamed:
		return max(1, o.attempt-o.suspicion.uncounted)
	case o.suspicion.state == SuspectAlone:
		return o.attempt
	}
	return max(1, o.attempt-o.suspicion.uncounted-1)
}

// applySuspicion updates o.suspicion from an event of the step. Call it before o.attempt is set from that event.
func (o *Op) applySuspicion(kind string, r *run.StepRecord) {
	s := &o.suspicion
	switch {
	case r.Suspect == suspectSpared:
		if o.mayHaveBegun() {
			s.losses++
		}
		s.uncounted -= o.attempt - r.Attempt
		s.state = r.Suspect
	case r.Suspect == suspectBlamed:
		if s.state == SuspectOnly {
			s.uncounted++
		}
		s.losses++
		s.blames++
		s.state = ""
	case r.Suspect != "":
		s.state = r.Suspect
	case kind != run.KindStepHeartbeat:
		s.losses, s.blames, s.state = 0, 0, ""
	case o.step.Options.Retry.Attempts == 0 && r.Heartbeat != nil && !bytes.Equal(r.Heartbeat, o.heartbeat):
		s.blames = 0 // new heartbeat details show that the step makes progress
	}
}

// lose counts an attempt whose worker was lost, and that will be retried.
func (s *suspicion) lose() {
	if s.state != suspectSpared {
		s.losses++
	}
	s.uncounted++
	s.state = ""
}

func (s *suspicion) blameWait() time.Duration {
	return min(firstBlameWait<<min(s.losses, 10), longestBlameWait)
}

func workerLost(step string) *run.Error {
	return &run.Error{Type: run.ErrorWorkerLost, Message: fmt.Sprintf("the worker of step %s is gone", step)}
}

// triesSuspects reports whether the worker looks for the step that has caused a crash. If not, each lost worker
// costs every running step an attempt.
func (d *Driver) triesSuspects() bool {
	return d.run.Rules >= replayrules.AllInputs && d.m.recorder.events < maxAskedEvents
}

// nextIsLoss reports whether the next input says that the run's previous worker is gone.
func (d *Driver) nextIsLoss() bool {
	if !d.nextIsEntry() {
		return false
	}
	if len(d.front) > 0 {
		return d.front[0].entry.Kind == run.KindWorkerLost
	}
	return d.entries[0].Kind == run.KindWorkerLost
}

// lossIsStale reports whether this worker has recorded the start of an at-most-once step itself. No lost worker can
// have run that step, so the history must not show a loss after the start.
func (d *Driver) lossIsStale() bool {
	return slices.ContainsFunc(d.m.ops.openSteps(), func(o *Op) bool {
		return o.state == opAsked && o.step.Once() && !o.lost && !d.attempts.Has(o.seq)
	})
}

// nextJudgement decides whether a step has crashed its worker, if the next input says that the worker is gone. It
// returns the decision as a step result, or nil if no step needs a decision.
//
// If the cluster refuses the commit, the caller may drop the decision, because it can be derived again from the
// run's state.
func (d *Driver) nextJudgement() *Result {
	if !d.nextIsLoss() || !d.triesSuspects() || d.lossIsStale() {
		return nil
	}
	for _, o := range d.m.ops.openSteps() {
		switch state := o.suspicion.state; {
		case o.state != opAsked, o.canceled, o.step.Once(), state == suspectSpared:
		case state == SuspectAlone, state == SuspectOnly:
			res := d.resultOf(o, workerLost(o.name))
			res.Suspect = suspectBlamed
			return res
		case o.isLastAttempt(), !o.mayHaveBegun():
			res := d.resultOf(o, nil)
			res.GoesOn, res.Suspect = true, suspectSpared
			return res
		}
	}
	return nil
}

// sparedAttempt returns the attempt number to record for a step that is not blamed for its lost worker. The
// number leaves the step another attempt.
func (o *Op) sparedAttempt() int {
	if o.isLastAttempt() {
		return o.step.Options.Retry.Attempts - 1
	}
	return o.attempt - 1
}
