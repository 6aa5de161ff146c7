package engine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows"
)

// A history does not say what the work after a failure meant: a fallback, a refund, or only a cleanup.
// So a person decides about it.

// confirm adds a risk unless the person has named the work. The work is undecided until the risk is accepted.
func (p *planner) confirm(kind workflows.Risks, r *run, name, why string) {
	if !slices.Contains(p.ask.Repeat, name) && p.need(kind, r, "%s", why) != nil {
		p.mustName(name, why)
	}
}

// mustName leaves work undecided unless the person has named it.
func (p *planner) mustName(name, why string) {
	if !slices.Contains(p.ask.Repeat, name) {
		p.plan.Undecided = append(p.plan.Undecided, undecidedWork{Name: name, Why: why, RepeatOnly: true})
	}
}

// noteFallback notes a parent that may have replaced the work of a child that did not complete.
func (p *planner) noteFallback(child, parent *run) error {
	if p.wentOn != nil || child.status == statusRunning || child.status == statusCompleted || child.status == statusContinued {
		return nil
	}
	if parent.status == statusRunning {
		p.wentOn = parent
		return nil
	}
	n, err := p.ending(parent, 0)
	if err != nil {
		return err
	}
	i := slices.IndexFunc(n.failures, func(f failedWork) bool { return f.seq == child.seq })
	handedOn := parent.status == statusContinued || parent.status == statusCompleted && parent.parent != 0
	gaveUp := n.canceled[child.seq] && parent.status != statusFailed
	if gaveUp || i >= 0 && (i < n.quiet || handedOn) {
		p.wentOn = parent
	}
	return nil
}

func (p *planner) whyReplaced(r *run) string {
	return fmt.Sprintf("run %s works for %s, which has gone on after the failure and may do this work another way", r.name(), p.wentOn.name())
}

// cleanup is the steps that a run began after its last failure, as in a finally block.
type cleanup struct {
	steps []string
	once  map[string]bool // whether a step runs at most once
	asked uint64          // they have higher numbers
}

// leaveOut removes the steps from the open work. The code asks for them again later, under other numbers.
func (c *cleanup) leaveOut(open *openWork) {
	if len(c.steps) == 0 {
		return
	}
	maps.DeleteFunc(open.ops, func(seq uint64, _ *operation) bool { return seq > c.asked })
	open.later = slices.DeleteFunc(open.later, func(e entry) bool { return numberOf(e.data, "seq") > c.asked })
}

// chooseOrCutCleanup is choose. If that finds no cut, it cuts before a cleanup whose steps the person must name.
func (p *planner) chooseOrCutCleanup(r *run, n *ending, step string) (causes []failedWork, cut event.Revision, err error) {
	causes, cut = p.choose(r, n, step)
	doubtful, _ := n.causes(step)
	if cut != 0 || n.compensated || len(doubtful) == 0 {
		return causes, cut, nil
	}
	last := doubtful[len(doubtful)-1]
	n.cleanup, err = p.cleanupAfter(r, &last)
	unnamed := func(name string) bool { return !slices.Contains(p.ask.Repeat, name) }
	// A child may start again instead, and a worker may find that the steps belong to another branch.
	hasOtherWay := string(r.id) != p.ask.Run || p.verdicts[r.number].unheard
	if err != nil || len(n.cleanup.steps) == 0 || hasOtherWay && slices.ContainsFunc(n.cleanup.steps, unnamed) {
		return nil, 0, err
	}
	for _, name := range n.cleanup.steps {
		why := fmt.Sprintf("run %s did more than end after its step had failed: %s; if step %s undid work that the run needs, reset it to an earlier point", r.name(), n.more, name)
		if n.cleanup.once[name] {
			p.mustName(name, why)
		} else {
			p.confirm(workflows.RiskUndone, r, name, why)
		}
		p.repeats("step %s when the code comes to it again, with the same effect id if its input is the same", name)
	}
	return slices.DeleteFunc(slices.Clone(n.failures), func(f failedWork) bool { return f.revision < last.revision }), last.revision, nil
}

// cleanupAfter returns the steps that followed a failure. It returns none if other work followed too.
func (p *planner) cleanupAfter(r *run, f *failedWork) (cleanup, error) {
	once, other := map[string]bool{}, false
	err := eachEvent(p.v, r, func(at event.Revision, e *event.Event) error {
		switch kind := strings.TrimPrefix(e.Type, workflows.HistoryPrefix); {
		case at <= f.revision:
		case kind == workflows.KindReset, kind == workflows.KindUpdateCompleted:
			other = true
		case numberOf(e.Data, "seq") <= f.asked:
		case kind == workflows.KindStepStarted, kind == workflows.KindStepCompleted, kind == workflows.KindStepFailed, kind == workflows.KindStepResolved:
			name := textIn(e.Data, "name")
			once[name] = once[name] || kind == workflows.KindStepStarted
		case openings[kind] != "" && openings[kind] != sortStep && openings[kind] != sortTimer:
			other = true
		}
		return nil
	})
	if other {
		return cleanup{}, err
	}
	return cleanup{steps: slices.Sorted(maps.Keys(once)), once: once, asked: f.asked}, err
}
