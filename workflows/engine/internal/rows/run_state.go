package rows

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows/engine/internal/limits"
)

// Opens counts one more open operation of the run. It fails if the run has reached limits.MaxOpen.
func (r *Run) Opens() error {
	if r.Open >= limits.MaxOpen {
		return event.Errorf(event.CodeQuotaExceeded, "run %s waits for %d timers, requests, events and children, the most there may be", r.Name(), r.Open)
	}
	r.Open++
	return nil
}

// ReadNext counts the next entry of the inbox as read, and returns the key of its row.
func (r *Run) ReadNext() []byte {
	r.Dirty = true
	r.Read++
	return PairKey(KindEntry, r.Number, r.Read)
}

// Standing returns the status under which the run is counted.
func (r *Run) Standing() Standing {
	if r.Status == StatusRunning && r.Is(FlagPaused) {
		return StandingPaused
	}
	return Standing(r.Status)
}

// Standing is a run's status, or StandingPaused.
type Standing byte

// StandingPaused is the Standing of a running run that is paused.
const StandingPaused = Standing(len(Statuses))

// Demand says which worker a run needs. It is zero if the run needs none.
type Demand struct {
	Ready, Paused, Unbegun bool
	Version, Rules         uint32
}

// Demand returns which kind of worker the run needs now.
func (r *Run) Demand() Demand {
	if !r.Is(FlagReady) {
		return Demand{}
	}
	return Demand{Ready: true, Paused: r.Is(FlagPaused), Unbegun: r.Unbegun(), Version: r.Version, Rules: r.Needs()}
}

// Queued reports whether a run waits for its permit.
func (r *Run) Queued() bool { return r.Marked(MarkQueued) && r.Is(FlagDelayed) && !r.Is(FlagTimed) }

// PassedKey returns the key that a run passes on to other runs.
func (r *Run) PassedKey() ids.Hash {
	if r.Key.IsZero() {
		return ids.KeylessRun(r.Number, r.Started)
	}
	return r.Key
}

// Undecided reports whether the run's first worker decides between hashed and counted ids.
func (r *Run) Undecided() bool { return !r.Key.IsZero() && r.Rules() == 0 }

// SetRules sets the rules of a run that has none yet.
func (r *Run) SetRules(rules uint32) {
	if r.Rules() != 0 {
		return
	}
	r.Dirty = true
	switch rules {
	case replayrules.EachInput:
		r.Marks |= MarkRules1
	case replayrules.AllInputs:
		r.Marks |= MarkRules2
	case replayrules.HashedIDs:
		r.Marks |= MarkRules2 | MarkHashed
	}
}

// LeftUnfinished reports whether the run has ended with unfinished work.
func (r *Run) LeftUnfinished() bool { return r.Marked(MarkUnfinished) && r.Status != StatusRunning }

// Unbegun reports whether the run's code has recorded nothing yet. An old run without marks qualifies only if its
// history has just the start event, so not after a pause.
func (r *Run) Unbegun() bool { return r.Marked(MarkUnbegun) || r.Advance == 0 && r.Events == 1 }

// IsFailure reports whether the status is failed or timed out.
func (s Status) IsFailure() bool { return s == StatusFailed || s == StatusTimedOut }
