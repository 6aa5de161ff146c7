package repair

import (
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// FailedAt returns the name of the step, request or child whose failure has ended a run, and whether the run has then
// compensated. The name is empty if the run has failed outside of any step.
func FailedAt(v *core.View, number uint64) (name string, compensated bool, _ error) {
	r, err := rows.ViewRun(v, number)
	if err != nil {
		return "", false, err
	}
	p := planner{v: v}
	n, cause, err := p.causeOfEnd(r)
	if cause == nil {
		return "", n.compensated, err
	}
	return cause.name, n.compensated, err
}

// causeOfEnd finds the failure that has ended a run. It returns a nil failure if there is none.
//
// A history does not mark that failure. It is the last one that the run's error quotes, or that no new work has
// followed. The failures of compensations do not count.
func (p *planner) causeOfEnd(r *rows.Run) (*ending, *failedWork, error) {
	n, err := p.ending(r, 0)
	if err != nil || r.Status != rows.StatusFailed {
		return n, nil, err
	}
	end, err := rows.OutcomeOf(p.v, r.Number)
	if err != nil {
		return n, nil, err
	}
	failed, err := failedCompensations(p.v, r)
	var toSkip uint64
	for _, u := range failed {
		toSkip += u.Count
	}
	message := jsonread.TextIn(end.Failure, "message")
	for i, f := range slices.Backward(n.failures) {
		switch {
		case f.wasCanceled() || f.name == "":
		case toSkip > 0:
			toSkip--
		case i >= n.quiet || f.message != "" && strings.Contains(message, f.message):
			return n, &f, err
		}
	}
	return n, nil, err
}

// runsAgain adds a step to Plan.Summary.Steps.
func (p *planner) runsAgain(name string, newID bool) {
	if step := (Step{name, newID}); !slices.Contains(p.plan.Summary.Steps, step) {
		p.plan.Summary.Steps = append(p.plan.Summary.Steps, step)
	}
}

// noteStartOver adds the steps of a run that starts over to the plan. It tells them from the run's compensations.
func (p *planner) noteStartOver(r *rows.Run, all *openWork) error {
	n, cause, err := p.causeOfEnd(r)
	if err != nil {
		return err
	}
	hasMarks := false // Workers before 0.7.0 do not mark the calls of compensations.
	err = history.EachEvent(p.v, r, func(_ event.Revision, e *event.Event) error {
		if isCompensation(e) {
			p.compensations[call{r.Number, jsonread.NumberOf(e.Data, "seq")}] = true
			hasMarks = true
		}
		return nil
	})
	p.plan.Summary.Compensated = p.plan.Summary.Compensated || n.compensated
	for _, o := range all.sorted() {
		switch {
		case o.sort != sortStep && o.sort != sortRequest:
		case p.compensations[call{r.Number, o.seq}], !hasMarks && n.compensated && cause != nil && o.seq > cause.asked:
			p.plan.Summary.Compensations = append(p.plan.Summary.Compensations, o.name)
		default:
			p.runsAgain(o.name, true)
		}
	}
	return err
}

// isCompensation reports whether the worker has marked a history event as a call of a compensation.
func isCompensation(e *event.Event) bool {
	return string(jsonread.Member(e.Data, "compensation").Raw) == "true"
}
