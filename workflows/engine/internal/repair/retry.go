package repair

import (
	"cmp"
	"maps"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

func (p *planner) planRetry(r, last *rows.Run) error {
	if r.Status == rows.StatusRunning && r.Is(rows.FlagBlocked) {
		return cmp.Or(p.planPaused(r), p.willReplay(r, nil))
	}
	if r.Status == rows.StatusRunning && r.Is(rows.FlagPaused) {
		return r.NeedsResume()
	}
	if err := p.checkRetry(r, last); err != nil {
		return err
	}
	n, err := p.ending(r, 0)
	if err != nil {
		return err
	}
	if r.Status != rows.StatusFailed {
		return p.planCompensation(r, n)
	}
	causes, cut, err := p.chooseOrCutCleanup(r, n, p.ask.Step)
	switch {
	case err != nil:
		return err
	case cut == 0 && p.differs(r):
		return nil
	case cut == 0 && p.verdicts[r.Number].unheard:
		return event.Errorf(event.CodeCheckFailed, "%s. If that work did not depend on the failure, retry while an up-to-date worker is connected",
			event.AsError(notRetried(r.Name(), p.ask.Step, n.more)).Message)
	case cut == 0 && (n.more == "" && !n.compensated || p.ask.Step != "" || len(p.ask.Results) > 0):
		return notRetried(r.Name(), p.ask.Step, n.more)
	case p.wentOn != nil:
		p.confirm(run.RiskReplaced, r, string(r.ID), p.whyReplaced(r))
	}
	if cut == 0 {
		return p.startOver(r, notRetried(r.Name(), p.ask.Step, n.more))
	}
	return p.planContinuation(r, n, causes, cut)
}

// differs adds a pause to the plan if no failure can be discarded only because the worker's code does not fit the
// history at all. A deploy is no reason to start over. That holds even if the user accepts repeated work, because a
// retry of many runs accepts it for those that have compensated. A reset starts such a run over.
func (p *planner) differs(r *rows.Run) bool {
	recorded := p.verdicts[r.Number].recorded
	if recorded.Pause == "" || recorded.Risk != "" {
		return false
	}
	p.plan.addReplay(&replay{id: string(r.ID), workflow: string(r.Type)}, recorded)
	return true
}

// planCompensation plans the retry of a run that was canceled or has timed out. The new run stays canceled, and repeats
// only the compensation that has failed.
func (p *planner) planCompensation(r *rows.Run, n *ending) error {
	n.cuts = append(n.cuts, n.last)
	_, sure := n.causes(p.ask.Step)
	sure = slices.DeleteFunc(sure, func(f failedWork) bool { return f.revision <= n.cancel.before })
	if len(sure) == 0 || n.cancel.before == 0 {
		return notRetried(r.Name(), p.ask.Step, n.more)
	}
	return p.planContinuation(r, n, sure, n.cutAfter(sure[0].revision))
}

// HasFailedCompensation reports whether a run was canceled or has timed out, and one of its compensations has failed.
// A retry repeats that compensation.
func HasFailedCompensation(v *core.View, r *rows.Run) (bool, error) {
	if r.Status != rows.StatusCanceled && r.Status != rows.StatusTimedOut {
		return false, nil
	}
	failed, err := failedCompensations(v, r)
	return len(failed) > 0, err
}

func failedCompensations(v *core.View, r *rows.Run) (rows.UnfinishedWork, error) {
	left, err := rows.ParseUnfinished(v.Get(rows.Table, rows.NumberKey(rows.KindUnfinished, r.Number)))
	return left.Only(unfinished.CompensationFailed), err
}

// planContinuation plans the run that continues r from its failures.
func (p *planner) planContinuation(r *rows.Run, n *ending, causes []failedWork, cut event.Revision) (err error) {
	p.plan.op, err = p.continueRun(r, n, causes, cut)
	for _, name := range slices.Sorted(maps.Keys(p.ask.Results)) {
		if !slices.Contains(p.resolved, name) {
			p.risk(run.RiskUnknown, r, "the result for %s belongs to no failed or doubtful work of run %s, so the work that it means could run again", name, r.ID)
		}
	}
	return err
}

// planPaused lists the failed steps that run again when a paused run is retried. The plan has no operation.
func (p *planner) planPaused(r *rows.Run) error {
	if len(p.ask.Results) > 0 {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed; give its step a result with 'edri workflow complete'", r.Name())
	}
	// Unless the user accepts it, only the replay can show whether the code still has this risk.
	if why := failures.LastPause(p.v, r).Risk; why != "" && p.ask.Accept&run.RiskRepeat != 0 {
		p.risk(run.RiskRepeat, r, "%s", why)
	}
	open, err := readOpenWork(p.v, r, r.History[len(r.History)-1].To, nil)
	for _, o := range open.open() {
		if o.sort == sortStep && !o.running {
			p.continueStep(r, open, o)
		}
	}
	return err
}

// CheckResume passes the resumption of a run through the gate. It allows any run that no failure has paused.
func CheckResume(v *core.View, id string, number uint64) error {
	r, err := rows.IfKnown(rows.FindRun(v, rows.Target{ID: []byte(id), Number: number}))
	if r == nil || err != nil || r.Status != rows.StatusRunning || !r.Is(rows.FlagBlocked) {
		return err
	}
	p := newPlanner(v, nil, request{Retry: Retry{Run: id, Number: number}})
	if err := p.planRequest(); err != nil {
		return err
	}
	return p.judgeUnchecked().Refusal
}

// checkRetry refuses a run that has no failure to retry, or whose work another run has taken over.
func (p *planner) checkRetry(r, last *rows.Run) (err error) {
	if p.staysCanceled, err = HasFailedCompensation(p.v, r); err != nil {
		return err
	}
	if r.Status == rows.StatusTimedOut && !p.staysCanceled {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s; to repeat its work, reset it to an earlier point", r.Name(), r.Status)
	}
	if r.Status != rows.StatusFailed && !p.staysCanceled {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.Name(), r.Status)
	}
	for _, name := range slices.Sorted(maps.Keys(p.ask.Results)) {
		if err := check.JSON("result of "+name, []byte(p.ask.Results[name])); err != nil {
			return err
		}
	}
	switch {
	case r.Next != 0:
		err = event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id", r.Name())
	case last.Number != r.Number:
		p.older = true
		p.risk(run.RiskReplaced, r, "run %s is not the last of its id, and a later run may have done its work", r.Name())
		if last.Status == rows.StatusRunning {
			err = event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id: retry it when %s has ended", r.Name(), last.Name())
		}
	}
	if err != nil {
		return err
	}
	return p.checkStillWanted(r, r)
}

// choose returns the failures that a retry discards, and the last revision of the history that the retry keeps. That
// revision is 0 if no revision is suitable.
func (p *planner) choose(r *rows.Run, n *ending, step string) (causes []failedWork, cut event.Revision) {
	doubtful, sure := n.causes(step)
	if steps := slices.DeleteFunc(slices.Clone(sure), func(f failedWork) bool { return !f.ofStep() }); len(steps) > 0 && !r.Marked(rows.MarkHashed) {
		sure = steps // The code of a run from before feature level 5 can ignore only step failures. Another retry must handle the rest.
	}
	if len(doubtful) > 0 && !n.compensated {
		others := append(n.canceledBy(doubtful[0].revision), sure...)
		cut = n.cutAfter(n.work)
		v, known := p.verdicts[r.Number]
		if !known {
			var input jsonwrite.Object
			input.Number("cut", uint64(cut)).JSON("doubtful", history.NumberList(revisions(doubtful, cut))).JSON("sure", history.NumberList(revisions(others, cut)))
			answers, _ := answersOf(p.v, r) // planner.willReplay reports an error.
			encoded, _ := changes.MarshalAnswers(answers)
			asRecorded := changes.Repair{Cut: uint64(cut), Retry: true, Answers: answers}
			p.trials = append(p.trials, trial{replay{id: string(r.ID), number: r.Number, repair: asRecorded}, input.JSON("answers", encoded).Done()})
		}
		if v.fit > 0 && v.fit <= uint64(len(doubtful)) {
			return append(doubtful[len(doubtful)-int(v.fit):], others...), cut
		}
	}
	if len(sure) == 0 {
		return nil, 0
	}
	return append(sure, n.canceledBy(sure[0].revision)...), n.cutAfter(sure[0].revision)
}

// revisions returns the sorted revisions of the failures up to the given revision.
func revisions(failures []failedWork, cut event.Revision) (list []uint64) {
	for _, f := range failures {
		if f.revision <= cut {
			list = append(list, uint64(f.revision))
		}
	}
	slices.Sort(list)
	return list
}

// continueRun plans the new run that retries r. The new run keeps r's history up to the given revision, and ignores the
// given failures.
func (p *planner) continueRun(r *rows.Run, n *ending, causes []failedWork, cut event.Revision) (*runop.Reset, error) {
	plan := new(runop.RetryPlan)
	for _, f := range causes {
		n.forgotten[f.revision] = true
		if !f.ofStep() && f.revision <= cut {
			plan.Flags |= runop.PlanNewRules
		}
	}
	o, open, err := p.cut(r, cut, false, n.forgotten)
	if err != nil {
		return nil, err
	}
	if n.uncanceled {
		n.cancel.takeBack(open)
	}
	if o.Spawns, err = p.cutSpawns(r, r.History[len(r.History)-1].To); err != nil {
		return nil, err
	}
	p.warnOfWaits(r, n, open)
	n.cleanup.leaveOut(open)
	o.Retry, o.Failures, o.Children = plan, revisions(causes, cut), nil
	for _, work := range open.open() {
		k, err := p.continueOperation(r, open, work)
		if err != nil {
			return nil, err
		}
		if work.settled && work.sort != sortStep {
			k.Mode = runop.KeptAsIs
		}
		if work.settled && work.sort == sortWait {
			k.Selector = waits.SelectorOf(work.data)
		}
		if k.Mode != 0 {
			k.Seq = work.seq
			plan.Work = append(plan.Work, k)
		}
	}
	for _, work := range open.answered() {
		plan.Work = append(plan.Work, runop.KeptWork{Seq: work.seq, Mode: runop.KeptAsIs})
	}
	slices.SortFunc(plan.Work, func(a, b runop.KeptWork) int { return cmp.Compare(a.Seq, b.Seq) })
	if open.canceling {
		plan.Flags |= runop.PlanCanceling
	}
	plan.Entries = open.later
	slices.SortStableFunc(plan.Entries, func(a, b rows.Entry) int { return cmp.Compare(a.Time, b.Time) })
	return o, cmp.Or(p.checkRisks(r, o, open, n.cleanup.steps), p.willReplay(r, o))
}
