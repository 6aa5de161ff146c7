package engine

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/workflows"
)

// RightTo returns the right to do something to a run of a workflow, which the caller has named by its
// id, and its number or 0.
func RightTo(verb core.Verb, workflow, id string, number uint64) core.Right {
	return rightToRun(verb, workflow, id, number)
}

// Queues returns all queues in the order of their names, without their keys.
func Queues(v *core.View) (list []workflows.QueueStatus, _ error) {
	return listQueues(v)
}

// QueueOf returns a queue with one key, or with its busiest keys if key is empty.
func QueueOf(v *core.View, name, key string) (workflows.QueueStatus, error) {
	return describeQueue(v, name, key)
}

// PermitsOf returns the permits that a run and its steps have or wait for.
func PermitsOf(v *core.View, number uint64, now int64) (list []workflows.Permit, _ error) {
	return permitsOfRun(v, number, now)
}

// FailingStep is a step whose last attempt has failed, and that is retried or blocks its run. Lists
// show it without reading the history.
type FailingStep struct {
	Seq      uint64
	Name     string
	Attempts uint64
	Error    string
}

// FailingSteps returns the first failing steps of a run.
func FailingSteps(v *core.View, number uint64, limit int) (list []FailingStep, _ error) {
	steps, err := viewFailing(v, number, limit)
	for _, s := range steps {
		list = append(list, FailingStep(s))
	}
	return list, err
}

// Lineage tells readers which output of earlier runs belongs to a run. It is zero until the first retry or reset,
// and passes on to all successors, so it outlives the earlier runs.
type Lineage struct {
	// Original is the run that began the work, before any continue-as-new, retry or reset.
	Original uint64
	// Undone has the revisions that a reset or retry has discarded, or that belong to another use of the id.
	Undone []workflows.Range
}

// LineageOf returns the lineage of a run.
func LineageOf(v *core.View, number uint64) (Lineage, error) {
	row, err := v.Get(machineName, numberKey(kindDetails, number))
	if err != nil {
		return Lineage{}, err
	}
	d, err := parseDetails(row)
	return Lineage(d.lineage), err
}

// Unresolved is a run's failure that nobody has dealt with. The zero value is none.
type Unresolved struct {
	ID       string
	Number   uint64
	Workflow string
	State    workflows.FailureState
	Error    string // cut after 300 bytes
	Step     string // that fails, in a run that has not ended
	// Unfinished describes the work that an ended run has left undone.
	Unfinished string
	Time       int64 // by the stamp; 0: its step is being retried

	errorType string // of a pause: the class of its exception, or else its reason
	blamed    bool   // its step probably kills its worker
}

// Group returns the id of the failures with the same workflow, state, cause and unfinished work.
func (u *Unresolved) Group() string {
	f := runFailure{Workflow: u.Workflow, State: u.State, Error: u.Error, Unfinished: u.Unfinished, errorType: u.errorType, blamed: u.blamed}
	return f.Group()
}

func publicFailure(f runFailure) Unresolved {
	return Unresolved{
		ID: f.ID, Number: f.Number, Workflow: f.Workflow, State: f.State, Error: f.Error, Step: f.Step,
		Unfinished: f.Unfinished, Time: f.Time, errorType: f.errorType, blamed: f.blamed,
	}
}
