package repair

import (
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Plan is a retry or a reset that is ready to be proposed.
type Plan struct {
	// Repeats has human-readable descriptions of the work that will be done again.
	Repeats []string
	// Undecided lists work that may already have taken effect. Before the retry, the user must either allow a repeat of
	// this work or supply its result.
	Undecided []Undecided
	// Warnings describes problems that the retry or reset cannot prevent.
	Warnings []string
	// Risks lists all ways in which the plan could do harm, such as by repeating work. Unaccepted lists the risks that
	// the user has not accepted.
	Risks, Unaccepted []run.Risk

	// Pauses lists the runs that the code of a connected worker would pause right after the repair.
	Pauses []run.RepairPause
	// Unchecked is true if no worker has replayed one of the planned histories.
	Unchecked bool

	Summary Summary

	// Refusal is the gate's error check_failed, or nil if the repair may go ahead.
	Refusal error
	// Command is the command line that makes this repair, and accepts all its facts.
	Command string

	op      *runop.Reset
	run     string // the run, as Command names it
	preface string // says why the run cannot continue from its failure, if it starts over
	listed  map[run.Risk]bool
}

// addRisks adds the risks that the plan does not have yet.
func (plan *Plan) addRisks(risks ...run.Risk) {
	if plan.listed == nil {
		plan.listed = map[run.Risk]bool{}
	}
	for _, risk := range risks {
		if !plan.listed[risk] {
			plan.listed[risk] = true
			plan.Risks = append(plan.Risks, risk)
		}
	}
}

// addUndecided adds the work that the plan does not list yet.
func (plan *Plan) addUndecided(work ...Undecided) {
	for _, u := range work {
		if !slices.ContainsFunc(plan.Undecided, func(other Undecided) bool { return other.Name == u.Name }) {
			plan.Undecided = append(plan.Undecided, u)
		}
	}
}

// Summary describes a retry in a form that the preview of a bulk repair can add up.
type Summary struct {
	Steps         []Step   // the steps that run again
	StartsOver    bool     // the run itself starts from its beginning
	Compensated   bool     // a run that starts over, which may be a child, has compensated
	Compensations []string // the steps that have run as these compensations, if they are known
}

// Step is a step that a retry runs again.
type Step struct {
	Name  string
	NewID bool // it gets a new effect id
}

// Undecided is a step or a child that may have taken effect.
type Undecided struct {
	Name string // the run id and the operation's sequence number, as RUN#SEQ
	Why  string
	// RepeatOnly is true if the user cannot supply a result for the work. Name is then a step's name or a run's id.
	RepeatOnly bool
}

// Retry asks for the retry of a failed run, as edri.v1.RetryRun does.
type Retry struct {
	Run        string
	Number     uint64 // 0 means the latest run with the id
	Step, Note string
	Repeat     []string
	Results    map[string]string
	// Preview is true if the plan is only displayed. The planner then skips the search for awaited events.
	Preview bool
	// Accept holds the kinds of risk that the user accepts, such as repeated work. Any other risk refuses the retry.
	Accept run.Risks
	// Strict refuses a retry that no worker has replayed.
	Strict bool
}

// Reset asks for the reset of a run, as edri.v1.ResetRun does.
type Reset struct {
	Run         string
	Number      uint64 // 0 means the latest run with the id
	Revision    event.Revision
	DropSignals bool
	Reason      string
	// Repeat names the at-most-once steps that may run again.
	Repeat []string
	// Accept holds the kinds of risk that the user accepts. A reset always accepts that calls get new effect ids.
	Accept run.Risks
	// Strict refuses a reset that no worker has replayed.
	Strict bool
}

func (ask Reset) request() request {
	return request{Retry{Run: ask.Run, Number: ask.Number, Note: ask.Reason, Repeat: ask.Repeat, Accept: ask.Accept, Strict: ask.Strict}, &ask}
}
