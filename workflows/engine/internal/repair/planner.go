package repair

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// trialTimeout is how long a plan waits for workers to replay histories.
const trialTimeout = 5 * time.Second

// Query sends a query to a worker that has the code of a run.
type Query func(ctx context.Context, id string, number uint64, name string, input []byte) ([]byte, *run.Error, error)

// Overlaps reports whether continuing a run would break the overlap policy of the run's schedule.
type Overlaps func(v *core.View, id string, chain uint64) (bool, error)

// Cluster is what the planner needs of the leader.
type Cluster struct {
	// View returns the current state. The planner closes each view before it calls Query.
	View     func() *core.View
	Query    Query
	Overlaps Overlaps
}

// PlanRetry plans the retry of a failed or paused run, and passes it through the gate. It returns check_failed if the
// run cannot be retried, whatever the user accepts.
func (c Cluster) PlanRetry(ctx context.Context, ask Retry) (Plan, error) {
	return c.plan(ctx, request{Retry: ask})
}

// PlanReset plans a reset, and passes it through the gate. It returns the same errors as ResetInfoOf.
func (c Cluster) PlanReset(ctx context.Context, ask Reset) (Plan, error) {
	return c.plan(ctx, ask.request())
}

// plan collects all facts of a repair. Accepting one fact can lead to another plan with further facts. So if facts are
// open, it plans again as if the user had accepted them, and the refusal then names a command that works.
func (c Cluster) plan(ctx context.Context, ask request) (Plan, error) {
	ctx, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()
	verdicts := map[uint64]verdict{}
	var facts Plan
	for needed, wider := ask, true; ; {
		p, err := c.planWithTrials(ctx, needed, verdicts)
		if err != nil {
			return Plan{}, err
		}
		facts.addRisks(p.plan.Risks...)
		facts.addUndecided(p.plan.Undecided...)
		if needed, wider = needed.widened(&facts); wider {
			continue
		}
		plan := p.done()
		plan.Risks, plan.listed, plan.Undecided = facts.Risks, facts.listed, facts.Undecided
		for i := range p.replays {
			plan.addReplay(&p.replays[i], p.replays[i].ask(ctx, c.Query))
		}
		needed, _ = needed.widened(&plan)
		plan.judge(ask, needed)
		return plan, nil
	}
}

// planWithTrials plans a repair, and asks workers which failures it can discard.
func (c Cluster) planWithTrials(ctx context.Context, ask request, verdicts map[uint64]verdict) (*planner, error) {
	for {
		p := newPlanner(c.View(), c.Overlaps, ask)
		p.verdicts = verdicts
		err := p.planRequest()
		p.v.Close()
		if len(p.trials) == 0 {
			return p, err
		}
		for _, t := range p.trials {
			answer, refusal, err := c.Query(ctx, t.id, t.number, replayrules.TrialQuery, t.input)
			v := verdict{fit: jsonread.NumberOf(answer, "fit"), unheard: err != nil || refusal != nil}
			if v.fit == 0 && !v.unheard {
				v.recorded = t.ask(ctx, c.Query)
			}
			verdicts[t.number] = v
		}
	}
}

// PlanUnchecked plans a repair from one view, and passes it through the gate without a replay.
func (ask Reset) PlanUnchecked(v *core.View, overlaps Overlaps) (Plan, error) {
	p := newPlanner(v, overlaps, ask.request())
	err := p.planRequest()
	return p.judgeUnchecked(), err
}

func (p *planner) judgeUnchecked() Plan {
	plan := p.done()
	plan.Unchecked = true
	needed, _ := p.ask.widened(&plan)
	plan.judge(p.ask, needed)
	return plan
}

// trial asks a worker to replay a run and find out which failures a retry can discard; see replayrules.TrialQuery.
type trial struct {
	replay // of the history up to the cut, with all its failures
	input  []byte
}

// verdict is the result of a worker's trial replay of a failed run. It says which failures a retry can discard.
type verdict struct {
	fit     uint64 // how many of the tested failures can be discarded, counted from the newest
	unheard bool   // no worker has answered
	// recorded is set if no failure can be discarded. It says whether the code fits the history with these failures.
	recorded changes.Replayed
}

// planner plans a retry or reset from one consistent view of the state.
type planner struct {
	v        *core.View
	overlaps Overlaps // nil if the plan only resumes a paused run
	ask      request
	verdicts map[uint64]verdict // the results of workers' trial replays, by run number
	trials   []trial            // replays that workers must still try; planning then starts again
	counts   map[string]int     // how often each line of plan.Repeats occurs
	resolved []string           // the names in ask.Results that the plan uses
	depth    int
	older    bool      // the run's id has had later runs
	wentOn   *rows.Run // an ancestor that has continued without the run, or nil
	plan     Plan
	replays  []replay // the histories that the plan leaves

	// compensations has the calls that are marked as compensations, in the runs that start over. The retry does not
	// repeat them.
	compensations map[call]bool

	staysCanceled bool // the reset keeps the run's cancel; see failures.DelaysTimeout
}

func newPlanner(v *core.View, overlaps Overlaps, ask request) *planner {
	return &planner{v: v, overlaps: overlaps, ask: ask, counts: map[string]int{}, compensations: map[call]bool{}}
}

func (p *planner) planRequest() error {
	r, err := rows.FindRun(p.v, rows.Target{ID: []byte(p.ask.Run), Number: p.ask.Number})
	if err != nil {
		return err
	}
	last, err := rows.FindRun(p.v, rows.Target{ID: r.ID})
	if err != nil {
		return err
	}
	p.plan.run = string(r.ID)
	if last.Number != r.Number || strings.Contains(p.plan.run, "/") {
		p.plan.run = r.Name()
	}
	if p.ask.reset != nil && last.Number != r.Number {
		return event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id", r.Name())
	}
	if p.ask.reset != nil {
		return p.planWholeReset(r)
	}
	return p.planRetry(r, last)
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
	if p.plan.op != nil {
		for _, risk := range p.plan.Risks {
			p.plan.op.Accept |= risk.Kind & p.ask.accepted()
		}
	}
	return p.plan
}

// planWholeReset plans a reset that the user has asked for.
func (p *planner) planWholeReset(r *rows.Run) (err error) {
	if p.staysCanceled, err = failures.DelaysTimeout(func(key []byte) ([]byte, error) { return p.v.Get(rows.Table, key) }, r); err != nil {
		return err
	}
	if p.staysCanceled {
		p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf("run %s stays canceled, because a run that has timed out waits for it; it may end before it repeats any work", r.ID))
	}
	if err := p.planReset(r, p.ask.reset.Revision, p.ask.reset.DropSignals); err != nil {
		return err
	}
	if err := p.checkDroppedSignals(r); err != nil {
		return err
	}
	if r.Parent != 0 && r.Status == rows.StatusCompleted {
		p.risk(run.RiskUndone, r, "the parent of run %s keeps its first result, even if the new run fails or undoes that work", r.ID)
	}
	switch err := p.checkStillWanted(r, r); {
	case event.CodeOf(err) == event.CodeCheckFailed:
		p.risk(run.RiskReplaced, r, "%s", event.AsError(err).Message)
	case err != nil:
		return err
	case p.wentOn != nil:
		p.risk(run.RiskReplaced, r, "%s", p.whyReplaced(r))
	}
	return nil
}

// planReset plans a reset.
func (p *planner) planReset(r *rows.Run, revision event.Revision, dropSignals bool) error {
	n, err := p.ending(r, revision)
	if err != nil {
		return err
	}
	if n.mark != 0 && n.mark == revision {
		// The marker belongs to the code's reaction to a failure. If the reset kept it, no retry could discard that failure.
		revision = n.beforeMark
	}
	o, open, err := p.cut(r, revision, dropSignals, n.forgotten)
	if err != nil {
		return err
	}
	if o.Spawns, err = p.cutSpawns(r, revision); err != nil {
		return err
	}
	p.plan.op = o
	answered := p.keepAnswered(open)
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
	for _, work := range open.sorted() {
		switch {
		case work.losesSuccess:
			p.repeats("%s, which has succeeded after the failure that the reset keeps", work)
		case work.revived && work.closed:
			p.repeats("%s, which has started again after the failure that the reset keeps, and may take effect", work)
		}
	}
	p.listUnderWay(open, r.Is(rows.FlagBusy) || r.Status != rows.StatusRunning && r.Status != rows.StatusCompleted)
	if err := p.checkRisks(r, o, open, nil); err != nil {
		return err
	}
	o.Decisions.Answered = answered
	return cmp.Or(noteDiscardedCalls(p.v, r, o, open), p.willReplay(r, o))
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
