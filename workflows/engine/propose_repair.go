package engine

import (
	"context"
	"fmt"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/cron"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/repair"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// Plan is a prepared retry or reset of a run, with a description of its consequences.
type Plan struct {
	// Repeats has human-readable descriptions of the work that will be done again.
	Repeats []string
	// Undecided lists the work that may or may not have taken effect. A person must decide on each item, by listing it
	// in Retry.Repeat or Retry.Results.
	Undecided []Undecided
	// Warnings describes the problems that a retry cannot fix.
	Warnings []string
	// Risks lists all harm that the retry or reset could do, such as repeating work. Unaccepted lists the risks that
	// the person has not accepted.
	Risks, Unaccepted []workflows.Risk

	summary repair.Summary
	op      *runop.Reset
	refusal error // the error that Op returns because a risk was not accepted
}

// Undecided is a step or a child run that may or may not have taken effect. A person must decide whether a
// retry repeats it.
type Undecided struct {
	Name string // the run and the work's sequence number in it, as RUN#SEQ
	Why  string
	// RepeatOnly means that the work can be repeated, but cannot be given a result. Name is then a step's name or a
	// run's id.
	RepeatOnly bool
}

// Op returns the encoded edri.v1.ResetRun, or nil if the run is paused and needs no reset. It returns check_failed if a
// person must first decide on the work in p.Undecided, or accept a risk.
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
	if p.Undecided[0].RepeatOnly { // RepeatOnly items are at the front of the list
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
	plan := Plan{Repeats: p.Repeats, Warnings: p.Warnings, Risks: p.Risks, Unaccepted: p.Unaccepted, summary: p.Summary, op: p.Op, refusal: p.Refusal}
	for _, u := range p.Undecided {
		plan.Undecided = append(plan.Undecided, Undecided(u))
	}
	return plan
}

// Retry asks for the retry of a failed run, as edri.v1.RetryRun does.
type Retry struct {
	Run        string
	Number     uint64 // 0 means the latest run with the id
	Step, Note string
	Repeat     []string
	Results    map[string]string
	// Preview means that the plan will only be shown, so the planner skips the search for the events that
	// the run waits for.
	Preview bool
	// Accept has the kinds of possible harm (risks) that the person accepts, such as repeated work. If Strict is set, a
	// retry with any other risk is refused.
	Accept workflows.Risks
	Strict bool
}

// PlanRetry plans the retry of a failed or paused run, on the leader. It returns check_failed if the run cannot be
// retried.
func (e *Engine) PlanRetry(ctx context.Context, view func() *core.View, ask Retry) (Plan, error) {
	plan, err := repair.PlanRetry(ctx, view, e.Query, cron.WouldOverlap, repair.Retry(ask))
	return publicPlan(plan), err
}

// PlanReset plans the reset of a run to a revision. Number 0 means the latest run with the id. It returns the same
// errors as ResetInfoOf.
func PlanReset(v *core.View, id string, number uint64, revision event.Revision, dropSignals bool, reason string) (Plan, error) {
	return Reset{Run: id, Number: number, Revision: revision, DropSignals: dropSignals, Reason: reason}.Plan(v)
}

// Reset asks for the reset of a run, as edri.v1.ResetRun does.
type Reset struct {
	Run         string
	Number      uint64 // 0 means the latest run with the id
	Revision    event.Revision
	DropSignals bool
	Reason      string
	// Accept has the kinds of possible harm (risks) that the person accepts. If Strict is set, a reset with any other
	// risk is refused. A reset always accepts that work is repeated (workflows.RiskRepeat).
	Accept workflows.Risks
	Strict bool
}

// Plan plans the reset. It returns the same errors as ResetInfoOf.
func (ask Reset) Plan(v *core.View) (Plan, error) {
	plan, err := repair.PlanReset(v, cron.WouldOverlap, repair.Reset(ask))
	return publicPlan(plan), err
}

// CheckResume returns check_failed if resuming a run would repeat a step that needs a person's confirmation. The
// resume operation itself makes all other checks.
func CheckResume(v *core.View, id string, number uint64) error {
	planned, err := repair.PlanResume(v, id, number)
	if err != nil {
		return err
	}
	plan := publicPlan(planned)
	_, err = plan.Op()
	return err
}

// ResetInfo has the facts about a run that the reset operation must include.
type ResetInfo struct {
	Number  uint64
	Through event.Revision // the last revision of the run's history
	// Signals has the signals in the history after the target revision, including unhandled signals. It is empty if
	// the reset drops signals.
	Signals []workflows.Signal
	// Children has the completion events of child runs that completed although their parent was canceled. It is set
	// only for a reset to just before the cancellation. These children are not started again.
	Children []string
}

// ResetInfoOf collects the ResetInfo for a reset of a run to a revision. Number 0 means the latest run with the id.
// It returns too_large if the signals do not fit in a reset. It returns invalid if the revision is beyond the
// history, or if the run's code had already ended at that revision.
func ResetInfoOf(v *core.View, id string, number uint64, revision event.Revision, drop bool) (ResetInfo, error) {
	info, err := repair.ResetInfoOf(v, id, number, revision, drop)
	return ResetInfo(info), err
}
