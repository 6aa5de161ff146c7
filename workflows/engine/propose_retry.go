package engine

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/workflows"
)

func (p *planner) planRetry() error {
	r, err := findRun(p.v, target{[]byte(p.ask.Run), p.ask.Number})
	if err != nil {
		return err
	}
	if r.status == statusRunning && r.is(flagBlocked) {
		return p.planPaused(r)
	}
	if err := p.checkRetry(r); err != nil {
		return err
	}
	if p.v.Feature < feature.RetryContinues {
		return p.planRestart(r)
	}
	n, err := p.ending(r, 0)
	if err != nil {
		return err
	}
	causes, cut, err := p.chooseOrCutCleanup(r, n, p.ask.Step)
	switch {
	case err != nil:
		return err
	case cut == 0 && p.verdicts[r.number].unheard:
		return event.Errorf(event.CodeCheckFailed, "%s. If that work did not depend on the failure, retry while an up-to-date worker is connected",
			event.AsError(notRetried(r.name(), p.ask.Step, n.more)).Message)
	case cut == 0 && (n.more == "" && !n.compensated || p.ask.Step != "" || len(p.ask.Results) > 0):
		return notRetried(r.name(), p.ask.Step, n.more)
	case p.wentOn != nil:
		p.confirm(workflows.RiskReplaced, r, string(r.id), p.whyReplaced(r))
	}
	if cut == 0 {
		return p.startOver(r, notRetried(r.name(), p.ask.Step, n.more))
	}
	p.plan.op, err = p.continueRun(r, n, causes, cut)
	for _, name := range slices.Sorted(maps.Keys(p.ask.Results)) {
		if !slices.Contains(p.resolved, name) {
			p.risk(workflows.RiskUnknown, r, "the result for %s belongs to no failed or doubtful work of run %s, so the work that it means could run again", name, r.id)
		}
	}
	return err
}

// planPaused lists the steps that begin anew in a run that they have paused. The plan has no operation.
func (p *planner) planPaused(r *run) error {
	if len(p.ask.Results) > 0 {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed; give its step a result with 'edri workflow complete'", r.name())
	}
	if why := lastPause(p.v, r).risk; why != "" {
		p.risk(workflows.RiskRepeat, r, "%s (the run pauses again unless you accept this or deploy the earlier code)", why)
	}
	open, err := readOpenWork(p.v, r, r.history[len(r.history)-1].To, nil)
	for _, o := range open.open() {
		if o.sort == sortStep && !o.running {
			p.continueStep(r, open, o)
		}
	}
	return err
}

// planResume plans the resumption of a run. The plan is empty unless a failure has paused the run.
func planResume(v *core.View, id string, number uint64) (repairPlan, error) {
	r, err := ifKnown(findRun(v, target{[]byte(id), number}))
	if r == nil || err != nil || r.status != statusRunning || !r.is(flagBlocked) {
		return repairPlan{}, err
	}
	p := planner{v: v, counts: map[string]int{}}
	err = p.planPaused(r)
	return p.plan, err
}

// checkRetry refuses a run that has not failed, or whose work another run has taken over.
func (p *planner) checkRetry(r *run) error {
	if r.status != statusFailed {
		return event.Errorf(event.CodeCheckFailed, "run %s has not failed: it is %s", r.name(), r.status)
	}
	for _, name := range slices.Sorted(maps.Keys(p.ask.Results)) {
		if err := checkJSON("result of "+name, []byte(p.ask.Results[name])); err != nil {
			return err
		}
	}
	last, err := findRun(p.v, target{id: r.id})
	if err != nil {
		return err
	}
	switch {
	case r.next == 0 && last.number == r.number:
	case r.next != 0 || p.v.Feature < feature.RepairRisks:
		err = event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id", r.name())
	default:
		p.older = true
		err = p.need(workflows.RiskReplaced, r, "run %s is not the last of its id, and a later run may have done its work", r.name())
		if err == nil && last.status == statusRunning {
			err = event.Errorf(event.CodeCheckFailed, "run %s is not the last of its id: retry it when %s has ended", r.name(), last.name())
		}
	}
	if err != nil {
		return err
	}
	return p.checkStillWanted(r, r)
}

// planRestart plans a retry in a cluster that cannot continue open work yet.
func (p *planner) planRestart(r *run) error {
	if len(p.ask.Repeat)+len(p.ask.Results) > 0 {
		return event.Errorf(event.CodeCheckFailed, "repeat and results need feature level %d: upgrade all nodes first", feature.RetryContinues)
	}
	info, err := retryFactsOf(p.v, string(r.id), r.number, p.ask.Step)
	if err != nil {
		return err
	}
	p.repeats("all open work, with new effect ids, because the cluster is below feature level %d", feature.RetryContinues)
	return p.planReset(r, info.Revision, false, info.Revisions())
}

// choose returns the failures that a retry forgets, and where it cuts the history; 0: it cannot.
func (p *planner) choose(r *run, n *ending, step string) (causes []failedWork, cut event.Revision) {
	doubtful, sure := n.causes(step)
	if steps := slices.DeleteFunc(slices.Clone(sure), func(f failedWork) bool { return !f.ofStep() }); len(steps) > 0 && !r.marked(markHashed) {
		sure = steps // its workers may be unable to forget the others, which are left to another retry
	}
	if len(doubtful) > 0 && !n.compensated {
		others := append(n.canceledBy(doubtful[0].revision), sure...)
		cut = n.cutAfter(n.work)
		v, known := p.verdicts[r.number]
		if !known {
			var input jsonwrite.Object
			input.Number("cut", uint64(cut)).JSON("doubtful", numberList(revisions(doubtful, cut))).JSON("sure", numberList(revisions(others, cut)))
			p.trials = append(p.trials, trial{string(r.id), r.number, input.Done()})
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

// revisions returns those of the failures up to a cut, in order.
func revisions(failures []failedWork, cut event.Revision) (list []uint64) {
	for _, f := range failures {
		if f.revision <= cut {
			list = append(list, uint64(f.revision))
		}
	}
	slices.Sort(list)
	return list
}

// continueRun plans the run that continues r from a cut, without some failures.
func (p *planner) continueRun(r *run, n *ending, causes []failedWork, cut event.Revision) (*resetOp, error) {
	plan := new(retryPlan)
	for _, f := range causes {
		n.forgotten[f.revision] = true
		if !f.ofStep() && f.revision <= cut {
			plan.flags |= planNewRules
		}
	}
	o, open, err := p.cut(r, cut, false, n.forgotten)
	if err != nil {
		return nil, err
	}
	if n.uncanceled {
		n.cancel.takeBack(open)
	}
	if o.spawns, err = p.cutSpawns(r, r.history[len(r.history)-1].To); err != nil {
		return nil, err
	}
	p.warnOfWaits(r, n, open)
	n.cleanup.leaveOut(open)
	o.retry, o.failures, o.children = plan, revisions(causes, cut), nil
	for _, work := range open.open() {
		k, err := p.continueOperation(r, open, work)
		if err != nil {
			return nil, err
		}
		if work.settled && work.sort != sortStep {
			k.mode = keptAsIs
		}
		if work.settled && work.sort == sortWait {
			k.selector = selectorOf(work.data)
		}
		if k.mode != 0 {
			k.seq = work.seq
			plan.work = append(plan.work, k)
		}
	}
	if open.canceling {
		plan.flags |= planCanceling
	}
	if r.rules() != 0 && !r.marked(markHashed) {
		p.repeats("the open steps of workflow %s with new effect ids, if a Go worker of an earlier release takes the run", r.typ)
	}
	plan.entries = open.later
	slices.SortStableFunc(plan.entries, func(a, b entry) int { return cmp.Compare(a.time, b.time) })
	return o, p.checkRisks(r, o, open, n.cleanup.steps)
}

// continueOperation settles an operation, or says how it goes on. Without either, the code's next ask is executed.
func (p *planner) continueOperation(r *run, open *openWork, o *operation) (keptWork, error) {
	switch {
	case o.settled && o.sort == sortWait:
		return keptWork{value: cmp.Or(numberOf(o.data, "after"), uint64(o.position))}, nil
	case o.settled:
	case o.sort == sortStep:
		p.continueStep(r, open, o)
	case o.position == 0: // a reset wants it repeated
	case o.sort == sortTimer:
		after, _ := time.ParseDuration(textIn(o.data, "for"))
		due := later(o.time.UnixNano(), max(int64(after), 0))
		if due > time.Now().UnixNano() {
			return keptWork{mode: keptTimer, value: uint64(due)}, nil
		}
		open.settle(o, due, workflows.KindTimerFired, seqData(o.seq))
	case o.sort == sortWait:
		return p.continueWait(r, open, o)
	case o.sort == sortChild:
		return p.continueChild(r, open, o)
	case o.sort == sortRequest && r.key.IsZero():
		p.repeats("request %s; an answer from before the cluster's upgrade does not count", o.name)
	case o.sort == sortRequest:
		p.repeats("request %s, with the same effect id, unless it has been answered", o.name)
	case o.failed:
		p.repeats("%s %s, which was refused", o.sort, o.name)
	default: // it was sent, and an earlier release has not kept the answer
		open.settle(o, o.time.UnixNano(), workflows.KindSendCompleted, seqData(o.seq))
	}
	return keptWork{}, nil
}

func (p *planner) continueStep(r *run, open *openWork, o *operation) {
	if o.unknown || o.failed && p.hasResult(r, o) {
		why := fmt.Sprintf("step %s runs at most once, and may have taken effect", o.name)
		result, repeat := p.decide(r, o, why)
		if result != nil {
			var data jsonwrite.Object
			data.Number("seq", o.seq).String("name", o.name).JSON("result", result).String("reason", p.ask.Note)
			open.settle(o, r.ended, workflows.KindStepResolved, data.Done())
		}
		if !repeat {
			return
		}
	} else if o.once && !p.names(r, o) {
		p.risk(workflows.RiskRepeat, r, "the step %s is meant to run at most once, and would run again, although its failed attempt may have taken effect", o.name)
	}
	p.repeats("step %s, with the same effect id", o.name)
}

// decide returns what the person has said of work that may have taken effect. Without a word, it is undecided.
func (p *planner) decide(r *run, o *operation, why string) (result []byte, repeat bool) {
	exact := fmt.Sprintf("%s#%d", r.id, o.seq)
	for _, name := range [...]string{exact, o.name} {
		if result, ok := p.ask.Results[name]; ok {
			p.resolved = append(p.resolved, name)
			return []byte(cmp.Or(result, "null")), false
		}
		if p.repeatsByName(name, o) {
			return nil, true
		}
	}
	p.plan.Undecided = append(p.plan.Undecided, undecidedWork{Name: exact, Why: why})
	return nil, false
}

// hasResult reports whether the person has given a result for the work.
func (p *planner) hasResult(r *run, o *operation) bool {
	_, exact := p.ask.Results[fmt.Sprintf("%s#%d", r.id, o.seq)]
	_, named := p.ask.Results[o.name]
	return exact || named
}

// names reports whether the person has named the work, to have it run again.
func (p *planner) names(r *run, o *operation) bool {
	return p.repeatsByName(fmt.Sprintf("%s#%d", r.id, o.seq), o) || p.repeatsByName(o.name, o)
}

func (p *planner) repeatsByName(name string, o *operation) bool {
	return slices.Contains(p.ask.Repeat, name) || name == p.ask.Step && o.failed && p.depth == 0
}

// continueWait looks for the event now, so that it takes its place in time among the timers.
func (p *planner) continueWait(r *run, open *openWork, o *operation) (keptWork, error) {
	a := awaited{filter: member(o.data, "filter").raw, match: member(o.data, "match").raw, prefix: []byte(textIn(o.data, "stream_prefix"))}
	typ := textIn(o.data, "type")
	after, end := cmp.Or(numberOf(o.data, "after"), uint64(o.position)), uint64(p.v.Journal().Last())
	for after < end && !p.ask.Preview && typ != "" {
		found := looked{number: r.number, through: end}
		query, selects, err := found.searchFor(typ, &a, event.Position(after), p.v.Feature)
		if err == nil {
			err = found.find(p.v, query, selects)
		}
		if err != nil {
			return keptWork{}, err
		}
		if len(found.data)+len(found.failed) > 0 {
			open.settle(o, found.stamp, workflows.KindEvent, receivedEntry(o.seq, found.appended(), found.data, found.failed))
			break
		}
		after = found.through
	}
	return keptWork{mode: keptWait, value: after}, nil
}

// warnOfWaits warns if a run had other work beside the failed work; see retry_waits.go.
func (p *planner) warnOfWaits(r *run, n *ending, open *openWork) {
	unrecorded := uint64(len(open.ops)) < n.cancel.asked // a step under way has only its id
	other := slices.ContainsFunc(open.open(), func(o *operation) bool {
		return !o.failed && (len(n.cleanup.steps) == 0 || o.seq <= n.cleanup.asked)
	})
	if len(p.plan.Warnings) == 0 && (unrecorded || other) {
		p.plan.Warnings = append(p.plan.Warnings, fmt.Sprintf("the other work of run %s has stood still since the failure; "+
			"if it comes to a new wait for an event that names no position, send that event again if it came meanwhile", r.id))
	}
}
