package engine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows"
)

// continueChild plans how a child goes on that was open at the cut, or whose failure is forgotten.
func (p *planner) continueChild(parent *run, open *openWork, o *operation) (keptWork, error) {
	child, err := p.childOf(parent, o)
	if err != nil {
		return keptWork{}, err
	}
	if child == nil {
		if o.failed && o.refused {
			p.repeats("the start of child %s, which was refused", o.name)
			return keptWork{}, nil
		}
		return p.decideChild(parent, open, o, "is forgotten, and may have done its work"), nil
	}
	row, err := p.v.Get(machineName, numberKey(kindOutcome, child.number))
	if err != nil {
		return keptWork{}, err
	}
	end, err := parseOutcome(row)
	if err != nil {
		return keptWork{}, err
	}
	k := keptWork{mode: keptAsIs, onClose: closePolicyOf(o)}
	// undone: the failure has made it clean up.
	undone := child.is(flagCanceling) && !o.canceled && (o.givenUp || o.failed || k.onClose == closeCancel)
	closed := child.status == statusTerminated && textIn(end.failure, "message") == parentEnded
	// One outage fails many children, but the parent ends at the first. Each other one would fail it again.
	retried := o.failed || child.status == statusFailed && !o.canceled && p.ask.Step == "" && open.forgets(textIn(end.failure, "type"))
	switch {
	case child.status == statusRunning && !undone:
		k.child = child.first
		return k, nil
	case child.status == statusCompleted, child.status != statusRunning && !closed && !undone && !retried:
		kind, data := childEnd(o.seq, child.status, end)
		open.settle(o, child.ended, kind, data)
		return k, nil
	}
	if err := p.checkChildDecisions(o, child); err != nil {
		return k, err
	}
	n, err := p.ending(child, 0)
	if err != nil {
		return k, err
	}
	n.uncanceled = undone && !n.compensated && n.cancel.onlyStopped(child)
	if undone && !closed && !n.uncanceled {
		return p.restartChild(parent, open, o, child, "was canceled")
	}
	return p.retryChild(parent, open, o, child, n, k, undone)
}

// retryChild plans how a child goes on that has failed, timed out or was stopped.
func (p *planner) retryChild(parent *run, open *openWork, o *operation, child *run, n *ending, k keptWork, undone bool) (keptWork, error) {
	last, err := findRun(p.v, target{id: child.id})
	if err != nil {
		return k, err
	}
	if last.number != child.number {
		return p.decideChild(parent, open, o, "has not finished, and another run has taken its id"), nil
	}
	var causes []failedWork
	cut := n.last
	if n.uncanceled {
		cut = n.cancel.before
		causes = slices.DeleteFunc(slices.Clone(n.failures), func(f failedWork) bool { return f.revision <= cut })
	} else if child.status == statusFailed {
		if causes, cut, err = p.chooseOrCutCleanup(child, n, ""); err != nil {
			return k, err
		}
		switch doubtful, _ := n.causes(""); {
		case cut != 0:
		case n.compensated:
			return p.restartChild(parent, open, o, child, "has compensated")
		case len(doubtful) > 0 && p.ask.Accept&workflows.RiskRepeat != 0 && len(p.ask.Results) == 0 && !p.verdicts[child.number].unheard:
			return p.restartChild(parent, open, o, child, "did more work after its failure")
		case len(doubtful) > 0:
			return p.decideChild(parent, open, o, "did more work after its failure, and can only start again from its beginning"), nil
		default: // by its own code, which may be mended by now
			cut = n.cutAfter(max(n.input, n.work))
		}
	}
	p.depth++
	k.child = child.number
	k.retry, err = p.continueRun(child, n, causes, cut)
	p.depth--
	switch {
	case err != nil:
	case undone && k.retry.retry.flags&planCanceling != 0:
		again, err := p.restartChild(parent, open, o, child, "was canceled")
		if again.mode != keptAfresh || err != nil {
			return again, err
		}
		k.mode = keptAfresh
	case !n.begun:
		k.mode, k.value = keptUnbegun, uint64(o.time.UnixNano())
	}
	return k, err
}

func (p *planner) afresh(o *operation, because string) keptWork {
	p.repeats("child %s from its beginning, with new effect ids, because it %s", o.name, because)
	return keptWork{mode: keptAfresh}
}

// decideChild leaves a child to the person.
func (p *planner) decideChild(parent *run, open *openWork, o *operation, why string) keptWork {
	result, repeat := p.decide(parent, o, fmt.Sprintf("child %s %s", o.name, why))
	if repeat {
		return p.afresh(o, "was named")
	}
	if result != nil {
		kind, data := childEnd(o.seq, statusCompleted, outcome{result: result})
		open.settle(o, parent.ended, kind, data)
	}
	return keptWork{}
}

// childOf returns the last run of a child; nil: it is forgotten, or its start was refused.
func (p *planner) childOf(parent *run, o *operation) (*run, error) {
	id := []byte(o.name)
	older := p.v.Scan(machineName, textKey(kindOlder, id, 0), textEnd(kindOlder, id), true)
	defer older.Close()
	for number := uint64(0); ; number = second(older.Key()) {
		r, err := ifKnown(findRun(p.v, target{id, number}))
		if r == nil || err != nil {
			return nil, err
		}
		row, err := p.v.Get(machineName, numberKey(kindDetails, r.number))
		if err != nil {
			return nil, err
		}
		d, err := parseDetails(row)
		if err != nil {
			return nil, err
		}
		if r.seq == o.seq && (r.parent == parent.number || d.root == parent.pin && r.pin > o.position) {
			if r.next != 0 {
				return nil, nil
			}
			return r, nil
		}
		if !older.Next() {
			return nil, older.Err()
		}
	}
}

// checkStillWanted refuses the retry of r if an ancestor does its work again. child is r or one of its ancestors.
func (p *planner) checkStillWanted(r, child *run) error {
	var parent *run
	for number := child.parent; number != 0; number = parent.next {
		row, err := p.v.Get(machineName, numberKey(kindRun, number))
		if row == nil || err != nil {
			return err
		}
		next, err := parseRun(number, clone(row))
		if err != nil {
			return err
		}
		if parent != nil && next.pin != parent.pin {
			break // it has continued as new, or started afresh
		}
		parent = next
	}
	if parent == nil {
		return nil
	}
	if err := cmp.Or(p.checkNotCutOff(r, child, parent), p.checkNotRestarted(r, parent), p.noteFallback(child, parent), p.checkDecisions(parent, false), p.checkIDNotReused(r, parent)); err != nil {
		return err
	}
	return p.checkStillWanted(r, parent)
}

// checkIDNotReused adds a risk if an ancestor of r has not succeeded, and its id has been started again.
func (p *planner) checkIDNotReused(r, ancestor *run) error {
	if ancestor.next != 0 || ancestor.status == statusCompleted {
		return nil
	}
	last, err := findRun(p.v, target{id: ancestor.id})
	if err == nil && last.number != ancestor.number {
		p.risk(workflows.RiskReplaced, r, "run %s works for %s, and a later run with that id may have done its work", r.name(), ancestor.name())
	}
	return err
}

// checkNotCutOff refuses the retry of r if parent was reset to before the start of child.
func (p *planner) checkNotCutOff(r, child, parent *run) error {
	if parent.number == child.parent {
		return nil
	}
	wanted := false
	err := eachRecord(p.v, parent, func(at *log.Record, e *event.Event) error {
		wanted = wanted || at.Position < child.pin && e.Type == workflows.HistoryPrefix+workflows.KindChildStarted && numberOf(e.Data, "seq") == child.seq
		return nil
	})
	if err == nil && !wanted {
		err = event.Errorf(event.CodeCheckFailed, "run %s is not needed any more: its parent was reset, and %s repeats its work", r.name(), parent.name())
	}
	return err
}

var closePolicies = map[workflows.ClosePolicy]uint64{workflows.CloseCancel: closeCancel, workflows.CloseAbandon: closeAbandon}

func closePolicyOf(child *operation) uint64 {
	return closePolicies[workflows.ClosePolicy(textIn(child.data, "on_close"))]
}
