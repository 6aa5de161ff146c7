package repair

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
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
	Risks, Unaccepted []workflows.Risk

	Summary Summary

	Op      *runop.Reset
	Refusal error // set if an unaccepted risk forbids the retry or reset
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
	// Accept holds the kinds of risk that the user accepts, such as repeated work. If Strict is true, the retry is
	// refused if it has any other risk.
	Accept workflows.Risks
	Strict bool
}

// trialTimeout is how long a plan waits for workers to replay histories.
const trialTimeout = 5 * time.Second

// Query sends a query to a worker that has the code of a run.
type Query func(ctx context.Context, id string, number uint64, name string, input []byte) ([]byte, *workflows.Error, error)

// Overlaps reports whether continuing a run would break the overlap policy of the run's schedule.
type Overlaps func(v *core.View, id string, chain uint64) (bool, error)

// PlanRetry plans the retry of a failed or paused run, on the leader. It returns check_failed if the run cannot be
// retried.
func PlanRetry(ctx context.Context, view func() *core.View, query Query, overlaps Overlaps, ask Retry) (Plan, error) {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	verdicts := map[uint64]verdict{}
	for {
		p := planner{v: view(), overlaps: overlaps, ask: ask, verdicts: verdicts, counts: map[string]int{}, compensations: map[call]bool{}}
		err := p.planRetry()
		p.v.Close()
		if len(p.trials) == 0 {
			if err := cmp.Or(err, p.forbidden()); err != nil {
				return Plan{}, err
			}
			return p.done(), nil
		}
		for _, t := range p.trials { // The view is already closed, because it must not stay open during network calls.
			answer, refusal, err := query(ctx, t.id, t.number, replayrules.TrialQuery, t.input)
			verdicts[t.number] = verdict{fit: jsonread.NumberOf(answer, "fit"), unheard: err != nil || refusal != nil}
		}
	}
}

// trial asks a worker to replay a run and find out which failures a retry can discard; see replayrules.TrialQuery.
type trial struct {
	id     string
	number uint64
	input  []byte
}

// verdict is the result of a worker's trial replay of a failed run. It says which failures a retry can discard.
type verdict struct {
	fit     uint64 // how many of the tested failures can be discarded, counted from the newest
	unheard bool   // no worker has answered
}

// planner plans a retry or reset from one consistent view of the state.
type planner struct {
	v        *core.View
	overlaps Overlaps // nil if the plan only resumes a paused run
	ask      Retry
	verdicts map[uint64]verdict // the results of workers' trial replays, by run number
	trials   []trial            // replays that workers must still try; planning then starts again
	counts   map[string]int     // how often each line of plan.Repeats occurs
	resolved []string           // the names in ask.Results that the plan uses
	depth    int
	older    bool      // the run's id has had later runs
	wentOn   *rows.Run // an ancestor that has continued without the run, or nil
	plan     Plan
	refusal  refusal

	// compensations has the calls that are marked as compensations, in the runs that start over. The retry does not
	// repeat them.
	compensations map[call]bool

	staysCanceled bool // the reset keeps the run's cancel; see failures.DelaysTimeout
}

// call identifies an operation by the number of its run and its sequence number.
type call struct{ run, seq uint64 }

// repeats adds a line to the plan's description of repeated work.
func (p *planner) repeats(format string, args ...any) {
	line := fmt.Sprintf(format, args...)
	if p.counts[line] == 0 {
		p.plan.Repeats = append(p.plan.Repeats, line)
	}
	p.counts[line]++
}

func (p *planner) done() Plan {
	const most = 200
	for i, line := range p.plan.Repeats {
		if n := p.counts[line]; n > 1 {
			p.plan.Repeats[i] = fmt.Sprintf("%s (%d times)", line, n)
		}
	}
	if more := len(p.plan.Repeats) - most; more > 0 {
		p.plan.Repeats = append(p.plan.Repeats[:most], fmt.Sprintf("and %d more", more))
	}
	p.plan.Unaccepted, _ = p.ask.Accept.Left(p.plan.Risks)
	if p.plan.Op != nil {
		for _, risk := range p.plan.Risks {
			p.plan.Op.Accept |= risk.Kind & p.ask.Accept
		}
	}
	if p.ask.Strict || p.plan.Refusal != nil {
		p.plan.Refusal = p.ask.Accept.Check(p.plan.Risks)
	}
	return p.plan
}

// Reset asks for the reset of a run, as edri.v1.ResetRun does.
type Reset struct {
	Run         string
	Number      uint64 // 0 means the latest run with the id
	Revision    event.Revision
	DropSignals bool
	Reason      string
	// Accept holds the kinds of risk that the user accepts. If Strict is true, a reset with any other risk is refused.
	// A reset always accepts that work is repeated (workflows.RiskRepeat).
	Accept workflows.Risks
	Strict bool
}

// PlanReset plans a reset. It returns the same errors as ResetInfoOf.
func PlanReset(v *core.View, overlaps Overlaps, ask Reset) (Plan, error) {
	p := planner{v: v, overlaps: overlaps, ask: Retry{Note: ask.Reason, Accept: ask.Accept | workflows.RiskRepeat, Strict: ask.Strict}, counts: map[string]int{}}
	r, err := rows.FindRun(v, rows.Target{ID: []byte(ask.Run), Number: ask.Number})
	if err != nil {
		return Plan{}, err
	}
	if p.staysCanceled, err = failures.DelaysTimeout(func(key []byte) ([]byte, error) { return v.Get(rows.Table, key) }, r); err != nil {
		return Plan{}, err
	}
	if p.staysCanceled {
		p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf("run %s stays canceled, because a run that has timed out waits for it; it may end before it repeats any work", r.ID))
	}
	if err := p.planReset(r, ask.Revision, ask.DropSignals); err != nil {
		return Plan{}, err
	}
	if r.Parent != 0 && r.Status == rows.StatusCompleted {
		p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf("the parent of run %s keeps its first result, even if the new run fails or undoes that work", r.ID))
	}
	switch err := p.checkStillWanted(r, r); {
	case event.CodeOf(err) == event.CodeCheckFailed:
		p.risk(workflows.RiskReplaced, r, "%s", event.AsError(err).Message)
	case err != nil:
		return Plan{}, err
	case p.wentOn != nil:
		p.risk(workflows.RiskReplaced, r, "%s", p.whyReplaced(r))
	}
	return p.done(), nil
}

// planReset plans a reset.
func (p *planner) planReset(r *rows.Run, revision event.Revision, dropSignals bool) error {
	n, err := p.ending(r, revision)
	if err != nil {
		return err
	}
	o, open, err := p.cut(r, revision, dropSignals, n.forgotten)
	if err != nil {
		return err
	}
	if o.Spawns, err = p.cutSpawns(r, revision); err != nil {
		return err
	}
	p.plan.Op = o
	for _, work := range open.open() {
		ended := func(child []byte) bool { return jsonread.NumberOf(child, "seq") == work.seq }
		if !work.takesEffect() || p.compensations[call{r.Number, work.seq}] || slices.ContainsFunc(o.Children, ended) {
			continue
		}
		state := "had not finished"
		if work.settled || work.failed {
			state = "had ended"
		}
		if work.sort == sortSpawn && len(o.Spawns) > 0 {
			state = "is left as it is; a new spawn that finds this id taken gets that run"
		}
		if work.sort == sortDelayed && !work.failed {
			state = "is not canceled, so both copies may be appended"
		}
		if work.once {
			state += " and is meant to run at most once"
		}
		p.repeats("%s %s, which %s", work.sort, work.name, state)
	}
	if r.Is(rows.FlagBusy) || r.Status != rows.StatusRunning && r.Status != rows.StatusCompleted {
		p.repeats("any step that was under way and has no result yet")
	}
	return p.checkRisks(r, o, open, nil)
}

// ending analyzes the failures in a run's history up to the given revision, or in the whole history if that revision is
// 0.
func (p *planner) ending(r *rows.Run, through event.Revision) (*ending, error) {
	n := &ending{forgotten: map[event.Revision]bool{}, canceled: map[uint64]bool{}, names: map[uint64]string{}}
	return n, history.EachEvent(p.v, r, func(at event.Revision, e *event.Event) error {
		if at > cmp.Or(through, at) {
			return nil
		}
		return n.add(at, e)
	})
}

// cut builds the operation that resets a run to a revision. It also returns the work that was unfinished at that
// revision.
func (p *planner) cut(r *rows.Run, revision event.Revision, dropSignals bool, forgotten map[event.Revision]bool) (*runop.Reset, *openWork, error) {
	info, err := ResetInfoOf(p.v, string(r.ID), r.Number, revision, dropSignals)
	if err != nil {
		return nil, nil, err
	}
	o := &runop.Reset{
		Target: rows.Target{ID: rows.Clone(r.ID), Number: r.Number}, Revision: uint64(revision), Reason: []byte(p.ask.Note),
		Drop: dropSignals, Through: uint64(info.Through),
	}
	for _, s := range info.Signals {
		o.Signals = append(o.Signals, runop.Signal{Name: []byte(s.Name), Input: s.Input})
	}
	for _, child := range info.Children {
		o.Children = append(o.Children, []byte(child))
	}
	open, err := readOpenWork(p.v, r, revision, forgotten)
	o.Attributes = open.restored()
	return o, open, err
}
