package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
)

// FailingStep is a step whose last attempt has failed, and that is retried or blocks its run. It is stored separately,
// so that lists of runs can show it without reading their histories.
type FailingStep struct {
	Seq      uint64
	Name     string
	Attempts uint64
	Error    string
}

// FailingSteps returns the first failing steps of a run.
func FailingSteps(v *core.View, number uint64, limit int) (list []FailingStep, _ error) {
	steps, err := failures.ViewFailing(v, number, limit)
	for _, s := range steps {
		list = append(list, FailingStep(s))
	}
	return list, err
}

// Unresolved is a run's failure that nobody has dealt with. The zero value means that there is no failure.
type Unresolved struct {
	ID       string
	Number   uint64
	Workflow string
	State    run.FailureState
	Error    string // the error message, cut after 300 bytes
	Step     string // the name of the failing step, if the run has not ended
	// Unfinished describes the work that an ended run has left undone.
	Unfinished string
	Time       int64 // the failure's timestamp, or 0 while the step is being retried

	errorType       string // the error's type; for a paused run, the exception's class or else the reason for the pause
	blamed          bool   // the step probably kills its worker
	onlyInterrupted bool
}

// Group returns an id by which similar failures are grouped. Failures share the id if they have the same workflow,
// state, cause and unfinished work.
func (u *Unresolved) Group() string {
	f := failures.Unresolved{Workflow: u.Workflow, State: u.State, Error: u.Error, Unfinished: u.Unfinished, ErrorType: u.errorType, Blamed: u.blamed, OnlyInterrupted: u.onlyInterrupted}
	return f.Group()
}

// NeedsPerson returns a run's unresolved failure. It returns the zero value if there is none, or if the run has only
// the interrupted calls that any cancel or termination leaves.
func NeedsPerson(v *core.View, number uint64) (Unresolved, error) {
	f, err := failures.UnresolvedOf(v, number)
	if f.OnlyInterrupted {
		return Unresolved{}, err
	}
	return publicFailure(f), err
}

func publicFailure(f failures.Unresolved) Unresolved {
	return Unresolved{
		ID: f.ID, Number: f.Number, Workflow: f.Workflow, State: f.State, Error: f.Error, Step: f.Step,
		Unfinished: f.Unfinished, Time: f.Time, errorType: f.ErrorType, blamed: f.Blamed, onlyInterrupted: f.OnlyInterrupted,
	}
}
