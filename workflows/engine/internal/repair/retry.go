package repair

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine/internal/check"
	"github.com/edri-io/edri/workflows/engine/internal/failures"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
	"github.com/edri-io/edri/workflows/engine/internal/waits"
)

func (p *planner) planRetry() error {
	r, err := rows.FindRun(p.v, rows.Target{ID: []byte(p.ask.Run), Number: p.ask.Number})
	if err != nil {
		return err
	}
	if r.Status == rows.StatusRunning && r.Is(rows.FlagBlocked) {
		return p.planPaused(r)
	}
	if r.Status == rows.StatusRunning && r.Is(rows.FlagPaused) {
		return r.NeedsResume()
	}
	if err := p.checkRetry(r); err != nil {
		return err
	}
	n, err := p.ending(r, 0)
	if err != nil {
		return err
	}
	causes, cut, err := p.chooseOrCutCleanup(r, n, p.ask.Step)
	switch {
	case err != nil:
		return err
	case cut == 0 && p.verdicts[r.Number].unheard:
		return event.Errorf(event.CodeCheckFailed, "%s. If that work did not depend on the failure, retry while an up-to-date worker is connected",
			event.AsError(notRetried(r.Name(), p.ask.Step, n.more)).Message)
	case cut == 0 && (n.more == "" && !n.compensated || p.ask.Step != "" || len(p.ask.Results) > 0):
		return notRetried(r.Name(), p.ask.Step, n.more)
	case p.wentOn != nil:
		p.confirm(workflows.RiskReplaced, r, string(r.ID), p.whyReplaced(r))
	}
	if cut == 0 {
		return p.startOver(r, notRetried(r.Name(), p.ask.Step, n.more))
	}
	p.plan.Op, err = p.continueRun(r, n, causes, cut)
	for _, name := range slices.Sorted(maps.Keys(p.ask.Results)) {
		if !slices.Contains(p.resolved, name) {
			p.risk(workflows.RiskUnknown, r, "the result for %s belongs to no failed or doubtful work of run %s, so the work that it means could run again", name, r.ID)
		}
	}
	return err
}

// planPaused lists the failed steps that run again when a paused run is retried. The plan's Op stays nil.
func (p *planner) planPaused(r *rows.Run) error {
	if len(p.ask.Results) > 0 {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed; give its step a result with 'edri workflow complete'", r.Name())
	}
	if why := failures.LastPause(p.v, r).Risk; why != "" {
		p.risk(workflows.RiskRepeat, r, "%s (the run pauses again unless you accept this or deploy the earlier code)", why)
	}
	open, err := readOpenWork(p.v, r, r.History[len(r.History)-1].To, nil)
	for _, o := range open.open() {
		if o.sort == sortStep && !o.running {
			p.continueStep(r, open, o)
		}
	}
	return err
}

// PlanResume plans the resumption of a run. The plan is empty unless a failure has paused the run.
func PlanResume(v *core.View, id string, number uint64) (Plan, error) {
	r, err := rows.IfKnown(rows.FindRun(v, rows.Target{ID: []byte(id), Number: number}))
	if r == nil || err != nil || r.Status != rows.StatusRunning || !r.Is(rows.FlagBlocked) {
		return Plan{}, err
	}
	p := planner{v: v, counts: map[string]int{}}
	err = p.planPaused(r)
	return p.plan, err
}

// checkRetry refuses a run that has not failed, or whose work another run has taken over.
func (p *planner) checkRetry(r *rows.Run) error {
	if r.Status != rows.StatusFailed {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.Name(), r.Status)
	}
	for _, name := range slices.Sorted(maps.Keys(p.ask.Results)) {
		if err := check.JSON("result of "+name, []byte(p.ask.Results[name])); err != nil {
			return err
		}
	}
	last, err := rows.FindRun(p.v, rows.Target{ID: r.ID})
	if err != nil {
		return err
	}
	switch {
	case r.Next != 0:
		err = event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id", r.Name())
	case last.Number != r.Number:
		p.older = true
		p.require(workflows.RiskReplaced, r, "run %s is not the last of its id, and a later run may have done its work", r.Name())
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
			p.trials = append(p.trials, trial{string(r.ID), r.Number, input.Done()})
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
	if open.canceling {
		plan.Flags |= runop.PlanCanceling
	}
	plan.Entries = open.later
	slices.SortStableFunc(plan.Entries, func(a, b rows.Entry) int { return cmp.Compare(a.Time, b.Time) })
	return o, p.checkRisks(r, o, open, n.cleanup.steps)
}

// continueOperation plans what a retry does with an unfinished operation, such as a timer. If the outcome is known, it
// passes the outcome to the new run. If the operation can continue, the result says how. Otherwise the operation starts
// again when the workflow's code asks for it.
func (p *planner) continueOperation(r *rows.Run, open *openWork, o *operation) (runop.KeptWork, error) {
	switch {
	case o.settled && o.sort == sortWait:
		return runop.KeptWork{Value: cmp.Or(jsonread.NumberOf(o.data, "after"), uint64(o.position))}, nil
	case o.settled:
	case o.sort == sortStep:
		p.continueStep(r, open, o)
	case o.position == 0: // An earlier reset requires the operation to be repeated.
	case o.sort == sortTimer:
		after, _ := time.ParseDuration(jsonread.TextIn(o.data, "for"))
		due := rows.Later(o.time.UnixNano(), max(int64(after), 0))
		if due > time.Now().UnixNano() {
			return runop.KeptWork{Mode: runop.KeptTimer, Value: uint64(due)}, nil
		}
		open.settle(o, due, workflows.KindTimerFired, history.SeqData(o.seq))
	case o.sort == sortWait:
		return p.continueWait(r, open, o)
	case o.sort == sortChild:
		return p.continueChild(r, open, o)
	case o.sort == sortRequest && r.Key.IsZero():
		p.repeats("request %s; an answer from before the cluster's upgrade does not count", o.name)
	case o.sort == sortRequest:
		p.repeats("request %s, with the same effect id, unless it has been answered", o.name)
		p.runsAgain(o.name, false)
	case o.failed:
		p.repeats("%s %s, which was refused", o.sort, o.name)
	default: // The send succeeded, but an older release did not record the outcome.
		open.settle(o, o.time.UnixNano(), workflows.KindSendCompleted, history.SeqData(o.seq))
	}
	return runop.KeptWork{}, nil
}

func (p *planner) continueStep(r *rows.Run, open *openWork, o *operation) {
	if o.unknown || o.failed && p.hasResult(r, o) {
		why := fmt.Sprintf("step %s runs at most once, and may have taken effect", o.name)
		result, repeat := p.decide(r, o, why)
		if result != nil {
			var data jsonwrite.Object
			data.Number("seq", o.seq).String("name", o.name).JSON("result", result).String("reason", p.ask.Note)
			open.settle(o, r.Ended, workflows.KindStepResolved, data.Done())
		}
		if !repeat {
			return
		}
	} else if o.once && !p.names(r, o) {
		p.risk(workflows.RiskRepeat, r, "the step %s is meant to run at most once, and would run again, although its failed attempt may have taken effect", o.name)
	}
	p.repeats("step %s, with the same effect id", o.name)
	p.runsAgain(o.name, false)
}

// decide returns the user's decision about work that may have taken effect: a result, or a repeat. Without a decision,
// it lists the work as undecided.
func (p *planner) decide(r *rows.Run, o *operation, why string) (result []byte, repeat bool) {
	exact := fmt.Sprintf("%s#%d", r.ID, o.seq)
	for _, name := range [...]string{exact, o.name} {
		if result, ok := p.ask.Results[name]; ok {
			p.resolved = append(p.resolved, name)
			return []byte(cmp.Or(result, "null")), false
		}
		if p.repeatsByName(name, o) {
			return nil, true
		}
	}
	p.plan.Undecided = append(p.plan.Undecided, Undecided{Name: exact, Why: why})
	return nil, false
}

// hasResult reports whether the person has given a result for the work.
func (p *planner) hasResult(r *rows.Run, o *operation) bool {
	_, exact := p.ask.Results[fmt.Sprintf("%s#%d", r.ID, o.seq)]
	_, named := p.ask.Results[o.name]
	return exact || named
}

// names reports whether the user has listed the operation in Retry.Repeat, to have it run again.
func (p *planner) names(r *rows.Run, o *operation) bool {
	return p.repeatsByName(fmt.Sprintf("%s#%d", r.ID, o.seq), o) || p.repeatsByName(o.name, o)
}

func (p *planner) repeatsByName(name string, o *operation) bool {
	return slices.Contains(p.ask.Repeat, name) || name == p.ask.Step && o.failed && p.depth == 0
}

// continueWait plans the retry for a run's unfinished wait for an event. It searches the journal for that event now, so
// that the new run gets events and timers in time order.
func (p *planner) continueWait(r *rows.Run, open *openWork, o *operation) (runop.KeptWork, error) {
	after := cmp.Or(jsonread.NumberOf(o.data, "after"), uint64(o.position))
	if p.ask.Preview {
		return runop.KeptWork{Mode: runop.KeptWait, Value: after}, nil
	}
	found, after, err := p.searchAwaited(r, o, after)
	if found != nil {
		open.settle(o, found.Stamp, workflows.KindEvent, waits.ReceivedEntry(o.seq, found.Appended(), found.Data, found.Failed))
	}
	return runop.KeptWork{Mode: runop.KeptWait, Value: after}, err
}

// searchAwaited returns the first event after a position that a wait selects, or nil. It also returns the position up to
// which the journal has no such event.
func (p *planner) searchAwaited(r *rows.Run, o *operation, after uint64) (*waits.Finding, uint64, error) {
	a := waits.Awaited{Filter: jsonread.Member(o.data, "filter").Raw, Match: jsonread.Member(o.data, "match").Raw, Prefix: []byte(jsonread.TextIn(o.data, "stream_prefix"))}
	typ, end := jsonread.TextIn(o.data, "type"), uint64(p.v.Journal().Last())
	for after < end && typ != "" {
		found := waits.Finding{Number: r.Number, Through: end}
		query, selects, err := found.SearchFor(typ, &a, event.Position(after))
		if err == nil {
			err = found.Find(p.v, query, selects)
		}
		if err != nil {
			return nil, after, err
		}
		if len(found.Data)+len(found.Failed) > 0 {
			return &found, after, nil
		}
		after = found.Through
	}
	return nil, after, nil
}

// warnOfWaits warns that the other concurrent branches of the run's code may have missed events since the failure; see
// ../waits/retry.go.
func (p *planner) warnOfWaits(r *rows.Run, n *ending, open *openWork) {
	// A step that was still running has no event of its own. The history has only its id.
	unrecorded := uint64(len(open.ops)) < n.cancel.asked
	other := slices.ContainsFunc(open.open(), func(o *operation) bool {
		return !o.failed && (len(n.cleanup.steps) == 0 || o.seq <= n.cleanup.asked)
	})
	if len(p.plan.Warnings) == 0 && (unrecorded || other) {
		p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf("the other work of run %s has stood still since the failure; "+
			"if it comes to a new wait for an event that names no position, send that event again if it came meanwhile", r.ID))
	}
}
