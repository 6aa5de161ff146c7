package repair

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// A run that starts over repeats all its work under new effect ids, and so do the runs that it has started. A history
// does not say what a compensation has undone, so all of that work may take effect twice.

// startOver plans a retry from the beginning of the run. That is necessary if the run has reacted to its failure, and
// so cannot continue from the failure.
func (p *planner) startOver(r *rows.Run, cannotContinue error) error {
	p.plan.Summary.StartsOver = true
	work := new(begunWork)
	if _, err := p.readBegun(r, work); err != nil {
		return err
	}
	p.plan.preface = event.AsError(cannotContinue).Message + ". In a retry, "
	why := fmt.Sprintf("run %s can only start over, so %s", r.ID, work.repeated)
	failed, err := failedCompensations(p.v, r)
	if err != nil {
		return err
	}
	if len(failed) > 0 {
		why += ", although its earlier work is not undone (" + failed.Summary() + ")"
	}
	p.plan.addRisks(run.Risk{Kind: run.RiskRepeat, Run: string(r.ID), Why: why, Fact: run.FactStartsOver})
	for _, name := range work.once {
		p.mustName(name, fmt.Sprintf("run %s would start over, but its step %s runs at most once, and may have taken effect", r.ID, name))
	}
	return p.planReset(r, r.History[0].From, false)
}

// restartChild plans to start a child again from its beginning. If that could repeat an at-most-once step, the user
// must decide.
func (p *planner) restartChild(parent *rows.Run, open *openWork, o *operation, child *rows.Run, because string) (runop.KeptWork, error) {
	var work begunWork
	if err := p.readChild(parent, o, &work); err != nil {
		return runop.KeptWork{}, err
	}
	if len(work.once) > 0 {
		why := fmt.Sprintf("%s and would start again, but its step %s runs at most once, and may have taken effect", because, work.once[0])
		return p.decideChild(parent, open, o, why), nil
	}
	if !p.names(parent, o) {
		p.risk(run.RiskRepeat, child, "the child %s %s and would start over, so %s", o.name, because, work.repeated)
	}
	return p.afresh(o, because), nil
}

// begunWork collects the steps that a run and its descendants have started.
type begunWork struct {
	repeated stepNames       // the steps that are not compensations
	once     []string        // at-most-once steps that the user has not allowed to run again
	read     map[uint64]bool // the runs that were already read
}

// noteBegun adds an operation of r that starts again with a new effect id.
func (p *planner) noteBegun(r *rows.Run, o *operation, w *begunWork) {
	if o.sort == sortStep && !p.compensations[call{r.Number, o.seq}] && !slices.Contains(w.repeated, o.name) {
		w.repeated = append(w.repeated, o.name)
	}
	if p.ask.reset != nil && (o.sort == sortStep || o.sort == sortRequest) {
		p.runsAgain(o.name, true)
	}
	// In a retry, the risk of starting over covers a step that has failed with its own error.
	ownErrorCounts := p.ask.reset != nil && p.ask.Accept&run.RiskRepeat == 0
	if o.once && (o.unknown || o.succeeded || ownErrorCounts) && !p.names(r, o) && !slices.Contains(w.once, o.name) {
		w.once = append(w.once, o.name)
	}
}

// stepNames has the names of the steps that a run has started.
type stepNames []string

func (s stepNames) String() string {
	switch len(s) {
	case 0:
		return "its work would run again with new idempotency keys"
	case 1:
		return "the step " + s[0] + " would run again with a new idempotency key"
	}
	return "the steps " + strings.Join(s, ", ") + " would run again with new idempotency keys"
}

// readBegun collects the steps that r and its descendants have started. It returns the number of r's predecessor in a
// continue-as-new, or 0 if there is none.
func (p *planner) readBegun(r *rows.Run, work *begunWork) (before uint64, _ error) {
	all, err := readOpenWork(p.v, r, r.History[len(r.History)-1].To, nil)
	if err != nil {
		return 0, err
	}
	if p.ask.reset == nil {
		if err := p.noteStartOver(r, all); err != nil {
			return 0, err
		}
	}
	underWay, _ := all.underWay()
	for _, o := range append(all.sorted(), underWay...) {
		p.noteBegun(r, o, work)
		if err := p.readStarted(r, o, work); err != nil {
			return 0, err
		}
	}
	return all.continues, nil
}

// readStarted collects the steps of the child or independent run that operation o has started, if there is such a run.
func (p *planner) readStarted(r *rows.Run, o *operation, work *begunWork) error {
	switch o.sort {
	case sortChild:
		return p.readChild(r, o, work)
	case sortSpawn:
		return p.readSpawn(r, o, work)
	}
	return nil
}

// readChild collects the steps that a child repeats if it starts over. It adds a risk to the plan if a person has
// dismissed, terminated or canceled the child.
func (p *planner) readChild(parent *rows.Run, o *operation, work *begunWork) error {
	child, err := p.childOf(parent, o)
	if err != nil || child == nil {
		if !o.refused {
			p.risk(run.RiskUnknown, parent, "the child %s is forgotten, and would repeat work that is no longer known", o.name)
		}
		return err
	}
	if err := p.checkChildDecisions(o, child); err != nil {
		return err
	}
	if closePolicyOf(o) == runop.CloseAbandon {
		p.checkNotOpen(child)
	}
	return p.readChain(parent, child.Number, work)
}

// readSpawn is like readChild, for a run that was started as an independent run. That run may since have continued as
// new, or been retried or reset.
func (p *planner) readSpawn(maker *rows.Run, o *operation, work *begunWork) error {
	last := o.run
	r, err := rows.IfKnown(rows.ViewRun(p.v, last))
	for r != nil && r.Next != 0 {
		last = r.Next
		r, err = rows.IfKnown(rows.ViewRun(p.v, last))
	}
	if r != nil {
		p.checkNotOpen(r)
		err = cmp.Or(p.checkSpawnDecisions(r), p.checkNotRepairable(r))
	}
	return cmp.Or(err, p.readChain(maker, last, work))
}

// checkSpawnDecisions is like checkDecisions, but also finds a cancel that only the history knows after a reset.
func (p *planner) checkSpawnDecisions(r *rows.Run) error {
	cancel, _, err := p.firstCancel(r)
	if cancel != nil {
		p.riskEnd(r, run.FactCanceled)
	}
	return cmp.Or(err, p.checkDecisions(r, cancel != nil))
}

// checkNotRepairable adds a risk to a repair that spawns the work of a failed run again. A spawned run has no link to its
// maker, so a later repair of that run could not see the new spawn.
func (p *planner) checkNotRepairable(r *rows.Run) error {
	if r.Status == rows.StatusRunning {
		return nil
	}
	state, err := failures.FailureState(p.v, r)
	if state != "" {
		p.risk(run.RiskReplaced, r, "the spawned run %s is listed as a failure, and its repair would repeat the new run's work; dismiss it afterwards", r.ID)
	}
	return err
}

// readChain collects the steps of the run with the given number, and of its predecessors. The first argument is the run
// that started them.
func (p *planner) readChain(maker *rows.Run, number uint64, work *begunWork) error {
	for number != 0 && !work.read[number] {
		if work.read == nil {
			work.read = map[uint64]bool{}
		}
		work.read[number] = true
		r, err := rows.IfKnown(rows.ViewRun(p.v, number))
		if r == nil {
			p.risk(run.RiskUnknown, maker, "run %s has started a run that is forgotten, and would repeat work that is no longer known", maker.ID)
			return err
		}
		if r.Status == rows.StatusRunning && maker.Status != rows.StatusRunning && !r.Is(rows.FlagCanceling) && p.ask.reset == nil {
			p.checkNotOpen(r)
		}
		if r.Status == rows.StatusContinued { // A continued run passes a cancel to its successor, but not a dismissal.
			if err := p.checkDecisions(r, true); err != nil {
				return err
			}
		}
		if number, err = p.readBegun(r, work); err != nil {
			return err
		}
	}
	return nil
}

// checkNotOpen adds a risk if a run that starts over elsewhere is still open. A run that is being canceled counts too,
// because its code decides when it ends.
func (p *planner) checkNotOpen(r *rows.Run) {
	if r.Status == rows.StatusRunning {
		p.risk(run.RiskReplaced, r, "run %s still runs, and its remaining work could be done twice", r.ID)
	}
}
