package engine

import (
	"context"
	"fmt"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/repair"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Plan is a retry or a reset that is ready to be proposed.
type Plan struct {
	// Repeats describes the work that is done again, for people.
	Repeats []string
	// Undecided is the work that a retry must name first.
	Undecided []Undecided
	// Warnings says what a retry cannot make up for.
	Warnings []string
	// Risks has all that could go wrong, and Unaccepted those of them that the person has not accepted.
	Risks, Unaccepted []workflows.Risk

	op      *runop.Reset
	refusal error // for a risk that is not accepted
}

// Undecided is a step or a child that may have taken effect.
type Undecided struct {
	Name string // RUN#SEQ
	Why  string
	// RepeatOnly says that it takes no result. Name is then a step's name or a run's id.
	RepeatOnly bool
}

// Op returns the encoded edri.v1.ResetRun; nil: the run is paused, and needs none. It is check_failed while
// work is undecided, or a risk must be accepted first.
func (p *Plan) Op() ([]byte, error) {
	done := "or with --result NAME=JSON"
	switch {
	case len(p.Undecided) == 0 && (p.op == nil || p.refusal != nil):
		return nil, p.refusal
	case len(p.Undecided) == 0:
		return p.op.Encode(), nil
	case p.op == nil:
		done = "or complete the step"
	}
	const most = 5
	var list []string
	for _, u := range p.Undecided[:min(most, len(p.Undecided))] {
		list = append(list, fmt.Sprintf("%s (%s)", u.Why, u.Name))
	}
	if more := len(p.Undecided) - most; more > 0 {
		list = append(list, fmt.Sprintf("and %d more", more))
	}
	if p.Undecided[0].RepeatOnly { // these come first
		var flags string
		for _, u := range p.Undecided {
			flags += " --repeat '" + u.Name + "'"
		}
		return nil, event.Errorf(event.CodeCheckFailed, "%s. If all this may run again, retry with%s", strings.Join(list, "; "), flags)
	}
	return nil, event.Errorf(event.CodeCheckFailed, "%s. Check what has happened, then retry with --repeat NAME to run it again, %s if it is done",
		strings.Join(list, "; "), done)
}

func publicPlan(p repair.Plan) Plan {
	plan := Plan{Repeats: p.Repeats, Warnings: p.Warnings, Risks: p.Risks, Unaccepted: p.Unaccepted, op: p.Op, refusal: p.Refusal}
	for _, u := range p.Undecided {
		plan.Undecided = append(plan.Undecided, Undecided(u))
	}
	return plan
}

// Retry asks for the retry of a failed run, as edri.v1.RetryRun does.
type Retry struct {
	Run        string
	Number     uint64 // 0: the last of the id
	Step, Note string
	Repeat     []string
	Results    map[string]string
	// Preview says that the plan is only shown, which spares the search for awaited events.
	Preview bool
	// Accept has the risks that the person takes. With Strict, any other risk refuses the retry.
	Accept workflows.Risks
	Strict bool
}

// PlanRetry plans the retry of a failed or paused run, on the leader. It is check_failed if the run cannot be retried.
func (e *Engine) PlanRetry(ctx context.Context, view func() *core.View, ask Retry) (Plan, error) {
	plan, err := repair.PlanRetry(ctx, view, e.Query, repair.Retry(ask))
	return publicPlan(plan), err
}

// PlanReset plans the reset of a run to a revision: number 0 is the last of the id. Its errors are those of ResetInfoOf.
func PlanReset(v *core.View, id string, number uint64, revision event.Revision, dropSignals bool, reason string) (Plan, error) {
	return Reset{Run: id, Number: number, Revision: revision, DropSignals: dropSignals, Reason: reason}.Plan(v)
}

// Reset asks for the reset of a run, as edri.v1.ResetRun does.
type Reset struct {
	Run         string
	Number      uint64 // 0: the last of the id
	Revision    event.Revision
	DropSignals bool
	Reason      string
	// Accept and Strict are as in Retry. A reset always accepts workflows.RiskRepeat.
	Accept workflows.Risks
	Strict bool
}

// Plan plans the reset. Its errors are those of ResetInfoOf.
func (ask Reset) Plan(v *core.View) (Plan, error) {
	plan, err := repair.PlanReset(v, repair.Reset(ask))
	return publicPlan(plan), err
}

// CheckResume is check_failed if resuming a run would repeat a step that a person must name. It leaves all
// other refusals to the operation.
func CheckResume(v *core.View, id string, number uint64) error {
	planned, err := repair.PlanResume(v, id, number)
	if err != nil {
		return err
	}
	plan := publicPlan(planned)
	_, err = plan.Op()
	return err
}

// ResetInfo has the facts about a run that its reset must name.
type ResetInfo struct {
	Number  uint64
	Through event.Revision // where its history ends
	// Signals are those that are in the history after a revision, also as unhandled; none, if
	// they are to be dropped.
	Signals []workflows.Signal
	// Children are the ends of children that completed although the run was canceled, where it is
	// reset to right before that: they are not started again.
	Children []string
}

// ResetInfoOf collects the ResetInfo for a reset of a run to a revision: number 0 is the last of
// the id. Where the signals are more than a reset can take it is too_large. A revision beyond
// the history is invalid, and one at which the code has ended: it has nothing to go on with.
func ResetInfoOf(v *core.View, id string, number uint64, revision event.Revision, drop bool) (ResetInfo, error) {
	info, err := repair.ResetInfoOf(v, id, number, revision, drop)
	return ResetInfo(info), err
}

// RetryInfo has the facts about a failed run that its retry must name: a reset that forgets
// failures.
type RetryInfo struct {
	ResetInfo
	Revision event.Revision // the last of its history that holds
	Failures []event.Revision
}

// Revisions returns the failures as an operation has them.
func (i *RetryInfo) Revisions() []uint64 {
	info := repair.RetryInfo{Failures: i.Failures}
	return info.Revisions()
}

// RetryInfoOf collects the RetryInfo of a run: number 0 is the last of the id. It is check_failed if
// the run has not failed, or if its code did more than end after the failure. An empty step means
// all whose failures ended the run.
func RetryInfoOf(v *core.View, id string, number uint64, step string) (RetryInfo, error) {
	info, err := repair.RetryInfoOf(v, id, number, step)
	return RetryInfo{ResetInfo: ResetInfo(info.ResetInfo), Revision: info.Revision, Failures: info.Failures}, err
}
