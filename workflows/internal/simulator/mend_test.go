package simulator

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

// mend is the person who looks after the paused runs of a release. The person answers their questions, or rolls back.
func (w *world) mend(a act) error {
	for _, r := range where(w.runs, func(r *seenRun) bool { return isRunning(r) && r.Paused && !r.hasDiverged() }) {
		w.log("retry %v: %v", r, w.executeRetry(engine.Retry{Run: r.ID, Number: r.Number}))
	}
	w.pass(time.Second)
	w.feedUntil(func() bool { return w.lastWhere((*seenRun).hasDiverged) != nil })
	paused := w.lastWhere((*seenRun).hasDiverged)
	if paused == nil {
		return errNoTarget
	}
	w.judgeForecasts()
	switch {
	case w.facts.has(fact{kind: answeredChanges}):
		return errNoTarget
	case a.variant%3 != 0 && w.canAnswer(paused):
		w.answer()
	default:
		w.log("roll the release back")
		w.switchCode(false)
		if w.forecasts[paused.Number] == pausesAtOnce {
			w.facts.add(fact{kind: rolledBack, run: paused.Number})
		}
	}
	w.log("resume %v: %v", paused, w.cluster.Resume(paused.ID))
	return nil
}

func (w *world) answer() {
	if answers := w.trueAnswers(); len(answers) > 0 {
		w.log("answer: %s", answers[0].Work)
		w.facts.add(fact{kind: answeredChanges})
		w.must(w.cluster.AnswerChanges(w.t.Context(), workflowName, time.Hour, answers...))
	}
}

// trueAnswers returns the answers that the manual gives for the edit.
func (w *world) trueAnswers() (answers []workflows.ChangeAnswer) {
	p := w.edited()
	switch {
	case p.is(restart):
		return nil
	case p.edit == otherInput:
		return []workflows.ChangeAnswer{{Name: p.callName(), Work: workflows.SameWork}}
	case p.edit == renamed:
		return []workflows.ChangeAnswer{{Name: p.callName(), Work: workflows.SameWork, RenamedTo: newName(p.callName())}}
	}
	var names []string
	for _, other := range p.flow().walk()[1:] {
		if !other.isFlow() {
			names = append(names, other.callName(), other.refundName())
		}
	}
	if p.edit == removed && p.is(child) && !slices.ContainsFunc(p.outward(), func(p *part) bool { return p.is(all) }) {
		if r := w.lastRun(p); r != nil && isRunning(r) { // "other work" would cancel any other child, and start it again
			names = append(names, workflowName)
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		answers = append(answers, workflows.ChangeAnswer{Name: name, Work: workflows.OtherWork})
	}
	return answers
}

// callName returns the name under which a history records the call of a part.
func (p *part) callName() string {
	switch p.kind {
	case request:
		return "quote"
	case approval:
		return "approved"
	case sleep:
		return changes.Timer
	case child, spawn:
		return workflowName
	}
	return p.stepName()
}

// canAnswer reports whether a paused run asks questions, and the person has a true answer to each.
func (w *world) canAnswer(r *seenRun) bool {
	pauses := r.events(workflows.KindPaused)
	var pause struct {
		Details struct{ Unfinished []changes.Call }
	}
	w.must(json.Unmarshal(pauses[len(pauses)-1].Data, &pause))
	lacksAnswer := func(c changes.Call) bool {
		return !c.Moved && !slices.ContainsFunc(w.trueAnswers(), func(a workflows.ChangeAnswer) bool { return a.Name == c.Name })
	}
	return len(pause.Details.Unfinished) > 0 && !slices.ContainsFunc(pause.Details.Unfinished, lacksAnswer)
}

// judgeMended checks that no run is still paused after a rollback, or by a question that the person has answered.
func (w *world) judgeMended() {
	for _, r := range where(w.runs, (*seenRun).hasDiverged) {
		if w.facts.has(fact{kind: rolledBack, run: r.Number}) || w.facts.has(fact{kind: answeredChanges}) && w.canAnswer(r) {
			w.breach(notMended, r.flow, "%v: %s", r, r.details.Fault)
		}
	}
}
