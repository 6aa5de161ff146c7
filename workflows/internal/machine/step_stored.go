package machine

import (
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// Up to release 0.7.0, Step.With and the calls of the SDKs dropped the options that they did not name. Most options do not affect a replay, because
// the history records what they have caused. The limit of attempts does: it decides whether a step's start is recorded,
// and whether a step survives the loss of its worker.

// changeAttempts names the change of behaviour (see Version) by which a lost worker ends a step whose limit of attempts,
// or whose Retry.Exhausted, was inherited through Step.With.
const changeAttempts = "edri.attempts"

// inheritsAttempts reports whether Step.With has kept a limit of attempts, or its consequence, that it did not name.
func (s *Step) inheritsAttempts() bool {
	named, retry := s.NamedRetry, &s.Options.Retry
	return named != nil && (named.Attempts != retry.Attempts || named.Exhausted != retry.Exhausted)
}

// dropInheritedAttempts gives one call of a step the retry policy that Step.With has named.
func (o *Op) dropInheritedAttempts() {
	spec := *o.step.Step
	spec.Options.Retry = *spec.NamedRetry
	o.step.Step = &spec
}

// followUnrecordedStart lets a step that has inherited its single attempt run at least once, if the history shows that
// it began without a record of its start, or if that record must not be written yet.
func (s *stepStates) followUnrecordedStart(o *Op) {
	if !o.step.Once() || !o.step.inheritsAttempts() || s.replay.recorded(run.KindStepStarted, o.seq) {
		return
	}
	// A recorded hash proves nothing, because a stopping worker records it before the start; see Driver.recordable.
	rested := s.call.replays != 0 && s.replay.rests && s.rules.version() >= replayrules.Defaults07
	if s.replay.expects() || rested || s.mayRollBack() {
		o.dropInheritedAttempts()
	}
}

// followLostAttempt is called when a step has lost its worker. If that uses up the attempts, an inherited policy
// applies only if the run has not passed this point without it.
func (s *stepStates) followLostAttempt(o *Op) {
	limit := o.step.Options.Retry.Attempts
	if limit <= 1 || o.attempt < limit || !o.step.inheritsAttempts() {
		return
	}
	if s.mayRollBack() && !s.replay.expects() || !s.recorder.adopts(changeAttempts) {
		o.dropInheritedAttempts()
	}
}

// mayRollBack reports whether a worker of 0.7.0 may yet have to replay the run's new records.
func (s *stepStates) mayRollBack() bool { return s.run.Feature < feature.InheritedAttempts }
