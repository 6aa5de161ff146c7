package workflows

import (
	"bytes"
	"fmt"
	"time"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// A step may kill its worker, and all other steps there die with it. So a step that was lost twice in a row, or once
// before its last attempt, is a suspect. Suspects take turns (suspect_gate.go), and each records what else runs
// before it begins. The next worker judges a loss by that record:
//
//	the suspect                      the loss
//	was the worker's only step       is its failure, and its earlier losses count too
//	ran beside steps without a loss  is its failure, but uses no attempt
//	ran beside steps with a loss     does not count
//	waited for its turn              does not count
//
// The judgement is an ordinary event of the step, before KindWorkerLost. So all releases replay it alike (ADR 104).

// Values of StepRecord.Suspect.
const (
	suspectWaits  = "waits"
	suspectShared = "shared"
	suspectOnly   = "only"
	suspectAlone  = "alone"
	// suspectSpared takes an attempt back, which the loss behind it adds again.
	suspectSpared = "spared"
	suspectBlamed = "blamed"
)

const (
	suspectLosses = 2
	// maxBlames is how many blames in a row pause a run whose step has attempts left.
	maxBlames = 10
	// The wait of a blamed step doubles with each loss. Its retry policy would let it kill workers too often.
	firstBlameWait   = time.Second
	longestBlameWait = 10 * time.Minute
)

// suspicion is what a history says about the workers that a step has lost.
type suspicion struct {
	losses    int    // in a row, of attempts that may have begun
	blames    int    // in a row
	uncounted int    // attempts that were lost, perhaps by another step
	state     string // the last StepRecord.Suspect of the attempt
}

func (o *op) isLastAttempt() bool {
	limit := o.step.options.Retry.Attempts
	return limit > 0 && o.attempt >= limit
}

func (o *op) isSuspect() bool {
	return o.suspicion.losses >= suspectLosses || o.suspicion.losses > 0 && o.isLastAttempt()
}

// mayHaveBegun reports whether some worker may have run the attempt.
func (o *op) mayHaveBegun() bool {
	return !o.isSuspect() || o.suspicion.state != "" && o.suspicion.state != suspectWaits
}

// countedAttempts returns how many attempts of its policy a step has used with this result.
func (o *op) countedAttempts(res *result) int {
	switch {
	case res.suspect != suspectBlamed:
		return max(1, o.attempt-o.suspicion.uncounted)
	case o.suspicion.state == suspectAlone:
		return o.attempt
	}
	return max(1, o.attempt-o.suspicion.uncounted-1)
}

// applySuspicion takes an event of the step, before that sets the attempt.
func (o *op) applySuspicion(kind string, r *StepRecord) {
	s := &o.suspicion
	switch {
	case r.Suspect == suspectSpared:
		if o.mayHaveBegun() {
			s.losses++
		}
		s.uncounted -= o.attempt - r.Attempt
		s.state = r.Suspect
	case r.Suspect == suspectBlamed:
		if s.state == suspectOnly {
			s.uncounted++
		}
		s.losses++
		s.blames++
		s.state = ""
	case r.Suspect != "":
		s.state = r.Suspect
	case kind != KindStepHeartbeat:
		s.losses, s.blames, s.state = 0, 0, ""
	case o.step.options.Retry.Attempts == 0 && r.Heartbeat != nil && !bytes.Equal(r.Heartbeat, o.heartbeat):
		s.blames = 0 // it makes progress
	}
}

// lose takes a loss that another attempt follows.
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

func workerLost(step string) *Error {
	return &Error{Type: ErrorWorkerLost, Message: fmt.Sprintf("the worker of step %s is gone", step)}
}

// triesSuspects is false if each loss counts.
func (r *live) triesSuspects() bool {
	return r.run.Feature >= feature.SuspectSteps && r.run.Rules >= replayrules.AllInputs && r.m.events < maxAskedEvents
}

// nextIsLoss reports whether the next input is the loss of a worker.
func (r *live) nextIsLoss() bool {
	if !r.nextIsEntry() {
		return false
	}
	if len(r.front) > 0 {
		return r.front[0].entry.Kind == KindWorkerLost
	}
	return r.entries[0].Kind == KindWorkerLost
}

// nextJudgement returns a result that must go before the next input; nil: none. It follows from the machine, so it
// need not be kept for an advance that is refused.
func (r *live) nextJudgement() *result {
	if !r.nextIsLoss() || !r.triesSuspects() {
		return nil
	}
	for _, o := range r.m.openSteps() {
		switch state := o.suspicion.state; {
		case o.state != opAsked, o.canceled, o.step.once(), state == suspectSpared:
		case state == suspectAlone, state == suspectOnly:
			res := r.resultOf(o, workerLost(o.name))
			res.suspect = suspectBlamed
			return res
		case o.isLastAttempt(), !o.mayHaveBegun():
			res := r.resultOf(o, nil)
			res.goesOn, res.suspect = true, suspectSpared
			return res
		}
	}
	return nil
}

// sparedAttempt returns the attempt after which a loss leaves the step with one more.
func (o *op) sparedAttempt() int {
	if o.isLastAttempt() {
		return o.step.options.Retry.Attempts - 1
	}
	return o.attempt - 1
}
