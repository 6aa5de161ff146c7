package note

import "github.com/edri-io/edri/workflows/engine/internal/rows"

// Run says how a run stands after something changed it.
type Run struct {
	Number        uint64
	Advance       uint64
	Last          uint64 // entry
	Ready, Paused bool
	Blocked       bool // paused by its own code, or a step of it
	Ended         bool
	Unfinished    bool          // it has ended with unfinished work
	Unbegun, Free bool          // see the marks of a run
	Was, Is       rows.Standing // for the counts
	Type          string
	Version       uint32
	Rules         uint32 // that its worker must know; 0: none
	Undecided     bool   // see run.undecided

	Demanded, Demands rows.Demand // before and after
	Stamped           bool        // the cluster has feature.ReadyStamps
}

// Forgotten says that a run's row is gone.
type Forgotten struct {
	Number uint64
	Type   string
	Was    rows.Standing
}

// Latest says that an ended run is the last of its id again, or is so no more.
type Latest struct {
	Number uint64
	Is     bool
}

// Update says that an update was answered.
type Update struct{ Number uint64 }

func OfRun(r *rows.Run) Run {
	return Run{
		Rules: r.Needs(), Undecided: r.Undecided(), Was: r.Counted, Is: r.Standing(),
		Number: r.Number, Advance: r.Advance, Last: r.Last,
		Ready: r.Is(rows.FlagReady), Paused: r.Is(rows.FlagPaused), Blocked: r.Is(rows.FlagBlocked), Ended: r.Status != rows.StatusRunning,
		Unbegun: r.Unbegun(), Free: r.Marked(rows.MarkFree), Type: string(r.Type), Version: r.Version,
		Demanded: r.Demanded, Demands: r.Demand(), Unfinished: r.LeftUnfinished(),
	}
}

// End says that a run has ended, and which goes on in its place.
type End struct{ Number, Next uint64 }

// Look says that a run waits for an event from before.
type Look struct{}

// Step says that an attempt at a step has failed and another follows, or that none does.
type Step struct {
	Number, Seq uint64
	Again       bool
	Attempt     uint64
	Name, Error string
}

// Bulk says that a bulk repair has begun.
type Bulk struct{}

// Queue says that a queue has changed.
type Queue struct{}

// Versions says how the versions of a workflow stand after something changed them.
type Versions struct {
	Type    string
	Highest uint32 // that is defined
	rows.NewRuns
}
