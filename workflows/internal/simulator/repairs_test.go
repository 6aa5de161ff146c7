package simulator

import (
	"context"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/workflows"
	"github.com/edri-io/edri/workflows/engine"
)

func (w *world) retry(a act) error {
	fits := func(r *seenRun) bool { return r.Next == 0 && (r.is(workflows.Failed) || r.Paused) }
	return w.onRun(a, fits, func(r *seenRun) error {
		ask := engine.Retry{Run: r.ID, Number: r.Number, Accept: a.accept}
		switch a.variant % 6 {
		case 0, 1:
			w.decideWires(&ask)
		case 2:
			if w.unasked {
				break
			}
			for _, p := range r.flow.find(wire) {
				w.log("  repeat %s", p.label)
				w.excuse("a step that is named", []*part{p}, begunTwice)
				ask.Repeat = append(ask.Repeat, p.stepName())
			}
		}
		return w.executeRetry(ask)
	})
}

// decideWires is the person who looks into the books before a retry.
func (w *world) decideWires(ask *engine.Retry) {
	asked, _ := w.hooks.Engine.PlanRetry(w.t.Context(), w.hooks.Node.View, *ask) // the retry itself reports an error
	ask.Results = map[string]string{}
	for _, p := range w.program.find(wire) {
		isAbout := func(u engine.Undecided) bool { return strings.Contains(u.Why, "step "+p.label+" ") }
		if w.bank.balance(p) <= 0 {
			ask.Repeat = append(ask.Repeat, p.label)
		} else if slices.ContainsFunc(asked.Undecided, isAbout) {
			ask.Results[p.label] = strconv.Quote(p.label)
		}
	}
}

func (w *world) executeRetry(ask engine.Retry) error {
	plan, err := w.hooks.Engine.PlanRetry(w.t.Context(), w.hooks.Node.View, ask)
	if err != nil {
		return err
	}
	op, err := plan.Op()
	if err != nil {
		return err
	}
	if !w.unasked {
		w.excuseRisks(w.run(ask.Number), plan.Risks, ask.Accept)
	}
	if op == nil {
		return w.execute(ops.RetryRun, &edriv1.RetryRun{Id: ask.Run, Number: ask.Number, Accept: ask.Accept.Names()})
	}
	return w.hooks.Execute(w.t.Context(), ops.ResetRun, op)
}

func (w *world) reset(a act) error {
	isLast := func(r *seenRun) bool { return r == w.lastWhere(func(other *seenRun) bool { return other.ID == r.ID }) }
	return w.onRun(a, isLast, func(r *seenRun) error {
		to, _ := choose(a.variant, r.history)
		return w.resetTo(r, to, a.accept)
	})
}

// resetTo resets a run. A person who accepts all risks also lets its at-most-once steps run again.
func (w *world) resetTo(r *seenRun, to event.Recorded, accept workflows.Risks) error {
	w.log("  to revision %d, %s", to.Revision, to.Type)
	ask := engine.Reset{Run: r.ID, Number: r.Number, Revision: to.Revision, Accept: accept}
	plan, err := w.hooks.Engine.PlanReset(w.t.Context(), w.hooks.Node.View, ask)
	if err == nil && accept == workflows.AllRisks && len(plan.Undecided) > 0 {
		for _, u := range plan.Undecided {
			ask.Repeat = append(ask.Repeat, u.Name)
		}
		w.log("  repeat %q", ask.Repeat)
		if plan, err = w.hooks.Engine.PlanReset(w.t.Context(), w.hooks.Node.View, ask); err == nil && plan.Refusal == nil {
			w.excuse("a step that is named", r.flow.find(wire), begunTwice)
		}
	}
	if err != nil {
		return err
	}
	op, err := plan.Op()
	if err != nil {
		return err
	}
	w.log("  the plan repeats %q", plan.Repeats)
	if w.unasked {
		w.allowListed(r, &plan)
	} else {
		w.excuseRisks(r, plan.Risks, accept&^workflows.RiskRepeat)
		w.excuseReset(r, to.Revision, &plan)
	}
	return w.hooks.Execute(w.t.Context(), ops.ResetRun, op)
}

// complete gives an at-most-once step its result, if the bank has booked it. With the verb failByHand, the person
// gives up on the step instead.
func (w *world) complete(a act) error {
	p, ok := choose(a.target, where(w.program.find(wire), func(p *part) bool {
		r := w.lastRun(p.flow())
		return r != nil && isRunning(r) && !r.hasResult(p) && w.bank.balance(p) > 0
	}))
	if !ok {
		return errNoTarget
	}
	w.log("%s: %s", a.verb, p.label)
	if a.verb == failByHand {
		return w.cluster.CompleteStep(w.t.Context(), w.lastRun(p.flow()).ID, p.stepName(), 0, bankDown(p.label))
	}
	return w.cluster.CompleteStep(w.t.Context(), w.lastRun(p.flow()).ID, p.stepName(), 0, p.label)
}

func (w *world) dismiss(a act) error {
	return w.onRun(a, func(r *seenRun) bool { return r.listed && !isRunning(r) }, w.dismissRun)
}

func (w *world) dismissRun(r *seenRun) error {
	err := w.execute(ops.DismissRun, &edriv1.DismissRun{Id: r.ID, Number: r.Number})
	if err == nil {
		w.decide(dismissed, r)
	}
	return err
}

// repairAll starts a bulk repair, and waits for its end.
func (w *world) repairAll(a act) error {
	if w.lastWhere(func(r *seenRun) bool { return r.listed && !r.forgotten }) == nil {
		return errNoTarget
	}
	w.log("%s%v", a.verb, field("accept", a.accept))
	w.must(w.execute(ops.StartBulkRepair, &edriv1.StartBulkRepair{Workflow: workflowName, Dismiss: a.verb == dismissAll, Accept: a.accept.Names()}))
	before := *w // for the goroutines of the repair
	before.runs = copyRuns(w.runs)
	stop := w.background(func(ctx context.Context) {
		w.hooks.Engine.RepairInBulk(ctx, w.hooks.Node, func(string) (engine.Repairer, error) { return repairer{&before}, nil })
	})
	defer stop()
	running := func(b workflows.BulkProgress) bool { return b.State == workflows.BulkRunning }
	for wait := time.Microsecond; slices.ContainsFunc(w.failures().Repairs, running); wait *= 2 {
		if wait > time.Minute {
			w.breach(stuck, w.program, "the bulk repair does not end")
			break
		}
		w.pass(wait)
	}
	return nil
}

// repairer does for a bulk repair what a node's API does.
type repairer struct{ *world }

var _ engine.StrictRepairer = repairer{}

func (r repairer) Repair(ctx context.Context, u engine.Unresolved, dismiss bool, note string) error {
	switch {
	case dismiss:
		return r.dismissRun(r.run(u.Number))
	case u.State == workflows.FailureRetrying:
		return r.execute(ops.RetryStep, &edriv1.RetryStep{Id: u.ID, Number: u.Number})
	}
	return r.RetryStrictly(ctx, u, 0, note)
}

func (r repairer) RetryStrictly(_ context.Context, u engine.Unresolved, accept workflows.Risks, _ string) (err error) {
	for range 3 {
		err = r.executeRetry(engine.Retry{Run: u.ID, Number: u.Number, Accept: accept})
		if event.CodeOf(err) != event.CodeRevisionConflict { // else a child has changed meanwhile
			break
		}
	}
	return err
}

func (repairer) Close() error { return nil }
