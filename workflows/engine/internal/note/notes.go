package note

import "github.com/edri-io/edri/workflows/engine/internal/rows"

// Run describes the state of a run after a change.
type Run struct {
	Number        uint64
	Advance       uint64
	Last          uint64 // the number of the run's newest input, such as a signal
	Ready, Paused bool
	Blocked       bool // true if the run's code or a failed step has paused it
	Ended         bool
	Unfinished    bool          // true if the run has ended with unfinished work
	Unbegun, Free bool          // no progress is recorded yet; the workflow version may still change
	Was, Is       rows.Standing // the status before and after the change, for the counts of runs
	Type          string
	Version       uint32
	Undecided     bool // it is not chosen yet how the run's effect ids are made

	Demanded, Demands rows.Demand // the worker that the run needs, before and after the change
}

// Forgotten says that an ended run has been deleted.
type Forgotten struct {
	Number uint64
	Type   string
	Was    rows.Standing
}

// Latest says that an ended run has become the latest run of its id again, or that it no longer is.
type Latest struct {
	Number uint64
	Is     bool
}

// Update says that an update was answered.
type Update struct{ Number uint64 }

// OfRun returns the message that tells this node about the new state of a changed run.
func OfRun(r *rows.Run) Run {
	return Run{
		Undecided: r.Undecided(), Was: r.Counted, Is: r.Standing(),
		Number: r.Number, Advance: r.Advance, Last: r.Last,
		Ready: r.Is(rows.FlagReady), Paused: r.Is(rows.FlagPaused), Blocked: r.Is(rows.FlagBlocked), Ended: r.Status != rows.StatusRunning,
		Unbegun: r.Unbegun(), Free: r.Marked(rows.MarkFree), Type: string(r.Type), Version: r.Version,
		Demanded: r.Demanded, Demands: r.Demand(), Unfinished: r.LeftUnfinished(),
	}
}

// End says that a run has ended. Next is the run that continues it, or 0.
type End struct{ Number, Next uint64 }

// Look says that a run waits for an event that may already be in the journal, so the leader must search for it.
type Look struct{}

// Unseen says that a run's commit was refused, because its code has not seen a held input. The refused commit changes nothing, so
// the leader must release these inputs.
type Unseen struct{ Number uint64 }

// Step reports on the retries of a step. Again is true if an attempt has failed and another attempt follows.
type Step struct {
	Number, Seq uint64
	Again       bool
	Attempt     uint64
}

// Bulk says that a bulk repair has begun. A bulk repair retries or dismisses many failed runs.
type Bulk struct{}

// Queue says that a queue has changed.
type Queue struct{}

// Versions describes the versions of a workflow after a change.
type Versions struct {
	Type    string
	Highest uint32 // the highest defined version
	rows.NewRuns
}
