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

// ReadNext marks the run's next pending input, such as a signal, as read. It returns the key of that input's row.
func (r *Run) ReadNext() []byte {
	r.Dirty = true
	r.Read++
	return PairKey(KindEntry, r.Number, r.Read)
}

// Standing returns the status under which statistics count the run. Unlike Status, it tells paused runs from other
// running runs.
func (r *Run) Standing() Standing {
	if r.Status == StatusRunning && r.Is(FlagPaused) {
		return StandingPaused
	}
	return Standing(r.Status)
}

// Standing is the status under which statistics count a run. It is a Status, or StandingPaused.
type Standing byte

// StandingPaused is the Standing of a running run that is paused.
const StandingPaused = Standing(len(Statuses))

// Demand says which worker a run needs. It is zero if the run needs none.
type Demand struct {
	Ready, Paused, Unbegun bool
	Version                uint32
}

// Demand returns which kind of worker the run needs now.
func (r *Run) Demand() Demand {
	if !r.Is(FlagReady) {
		return Demand{}
	}
	return Demand{Ready: true, Paused: r.Is(FlagPaused), Unbegun: r.Unbegun(), Version: r.Version}
}

// Queued reports whether a run waits in its workflow's queue.
func (r *Run) Queued() bool { return r.Marked(MarkQueued) && r.Is(FlagDelayed) && !r.Is(FlagTimed) }

// PassedKey returns the hash from which the effect ids of r's children and successors are derived. This is r.Key, or a
// substitute for an old run that has no Key.
func (r *Run) PassedKey() ids.Hash {
	if r.Key.IsZero() {
		return ids.KeylessRun(r.Number, r.Started)
	}
	return r.Key
}

// Undecided reports whether the run's first worker has yet to choose how effect ids are made: from hashes of the calls,
// or from their sequence numbers.
func (r *Run) Undecided() bool { return !r.Key.IsZero() && r.Rules() == 0 }

// SetRules sets the version of the replay algorithm that a run uses, unless it is already set.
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
	case replayrules.Defaults07:
		r.Marks |= MarkRules2 | MarkHashed | MarkRules7
	}
}

// LeftUnfinished reports whether the run has ended and left work undone, such as a compensation.
func (r *Run) LeftUnfinished() bool { return r.Marked(MarkUnfinished) && r.Status != StatusRunning }

// Unbegun reports whether the run's code has recorded nothing yet.
//
// Old releases did not set MarkUnbegun. For their runs, the result is true only if the history has just the start
// event. Even a pause makes it false.
func (r *Run) Unbegun() bool { return r.Marked(MarkUnbegun) || r.Advance == 0 && r.Events == 1 }

// IsFailure reports whether the status is failed or timed out.
func (s Status) IsFailure() bool { return s == StatusFailed || s == StatusTimedOut }
