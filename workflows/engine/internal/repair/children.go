package repair

import (
	"cmp"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/workflows/engine/internal/history"
	"github.com/edri-io/edri/workflows/engine/internal/jsonread"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
	"github.com/edri-io/edri/workflows/engine/internal/runop"
)

// continueChild plans what happens to a child when its parent is retried. The child was either unfinished at the point
// from which the parent continues, or has a failure that the retry discards.
func (p *planner) continueChild(parent *rows.Run, open *openWork, o *operation) (runop.KeptWork, error) {
	child, err := p.childOf(parent, o)
	if err != nil {
		return runop.KeptWork{}, err
	}
	if child == nil {
		if o.failed && o.refused {
			p.repeats("the start of child %s, which was refused", o.name)
			return runop.KeptWork{}, nil
		}
		return p.decideChild(parent, open, o, "is forgotten, and may have done its work"), nil
	}
	row, err := p.v.Get(rows.Table, rows.NumberKey(rows.KindOutcome, child.Number))
	if err != nil {
		return runop.KeptWork{}, err
	}
	end, err := rows.ParseOutcome(row)
	if err != nil {
		return runop.KeptWork{}, err
	}
	k := runop.KeptWork{Mode: runop.KeptAsIs, OnClose: closePolicyOf(o)}
	// undone is true if the child was canceled in connection with the failure, and so may have cleaned up.
	wasCanceled := child.Is(rows.FlagCanceling) || child.Status == rows.StatusCanceled // a reset keeps a cancel without the flag
	undone := !o.canceled && (o.givenUp || o.failed || runop.CancelsOnClose(k.OnClose)) && wasCanceled
	undone = undone || !o.canceled && (o.givenUp || o.failed) && child.Marked(rows.MarkOverdue) // its timeout has canceled it
	closed := child.Status == rows.StatusTerminated && jsonread.TextIn(end.Failure, "message") == history.ParentEnded
	// One outage can fail many children, with any error, but the parent ends at the first failure. Retry the others too,
	// or each would fail the parent again. A child that has compensated can only start over, so it needs the same error.
	retried := o.failed
	if !retried && child.Status == rows.StatusFailed && !o.canceled && p.ask.Step == "" {
		n, err := p.ending(child, 0)
		if err != nil {
			return k, err
		}
		retried = !n.compensated && n.quiet < len(n.failures) || open.forgets(jsonread.TextIn(end.Failure, "type"))
	}
	switch {
	case child.Status == rows.StatusRunning && !undone:
		k.Child = child.First
		return k, nil
	case child.Status == rows.StatusCompleted, child.Status != rows.StatusRunning && !closed && !undone && !retried:
		kind, data := history.ChildEnd(o.seq, child.Status, end)
		open.settle(o, child.Ended, kind, data)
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

// retryChild plans how to continue a child that has failed, timed out or was stopped.
func (p *planner) retryChild(parent *rows.Run, open *openWork, o *operation, child *rows.Run, n *ending, k runop.KeptWork, undone bool) (runop.KeptWork, error) {
	last, err := rows.FindRun(p.v, rows.Target{ID: child.ID})
	if err != nil {
		return k, err
	}
	if last.Number != child.Number {
		return p.decideChild(parent, open, o, "has not finished, and another run has taken its id"), nil
	}
	var causes []failedWork
	cut := n.last
	if n.uncanceled {
		cut = n.cancel.before
		causes = n.failuresAroundCancel()
	} else if child.Status == rows.StatusFailed {
		if causes, cut, err = p.chooseOrCutCleanup(child, n, ""); err != nil {
			return k, err
		}
		switch doubtful, _ := n.causes(""); {
		case cut != 0:
		case n.compensated:
			return p.restartChild(parent, open, o, child, "has compensated")
		case p.differs(child):
			return k, nil
		case len(doubtful) > 0 && p.ask.Accept&run.RiskRepeat != 0 && len(p.ask.Results) == 0 && !p.verdicts[child.Number].unheard:
			return p.restartChild(parent, open, o, child, "did more work after its failure")
		case len(doubtful) > 0:
			return p.decideChild(parent, open, o, "did more work after its failure, and can only start again from its beginning"), nil
		default: // The child's own code has failed, and may be fixed by now.
			cut = n.cutAfter(max(n.input, n.work))
		}
	}
	p.depth++
	k.Child = child.Number
	k.Retry, err = p.continueRun(child, n, causes, cut)
	p.depth--
	switch {
	case err != nil:
	case undone && k.Retry.Retry.Flags&runop.PlanCanceling != 0:
		again, err := p.restartChild(parent, open, o, child, "was canceled")
		if again.Mode != runop.KeptAfresh || err != nil {
			return again, err
		}
		k.Mode = runop.KeptAfresh
	case !n.begun:
		k.Mode, k.Value = runop.KeptUnbegun, uint64(o.time.UnixNano())
	}
	return k, err
}

func (p *planner) afresh(o *operation, because string) runop.KeptWork {
	p.repeats("child %s from its beginning, with new effect ids, because it %s", o.name, because)
	return runop.KeptWork{Mode: runop.KeptAfresh}
}

// decideChild applies the user's decision to repeat a child or to give it a result. Without a decision, the plan lists
// the child as undecided.
func (p *planner) decideChild(parent *rows.Run, open *openWork, o *operation, why string) runop.KeptWork {
	result, repeat := p.decide(parent, o, fmt.Sprintf("child %s %s", o.name, why))
	if repeat {
		return p.afresh(o, "was named")
	}
	if result != nil {
		kind, data := history.ChildEnd(o.seq, rows.StatusCompleted, rows.Outcome{Result: result})
		open.settle(o, parent.Ended, kind, data)
	}
	return runop.KeptWork{}
}

// childOf returns the latest run of a child, or nil if the child has been deleted or its start was refused.
func (p *planner) childOf(parent *rows.Run, o *operation) (*rows.Run, error) {
	id := []byte(o.name)
	older := p.v.Scan(rows.Table, rows.TextKey(rows.KindOlder, id, 0), rows.TextEnd(rows.KindOlder, id), true)
	defer older.Close()
	for number := uint64(0); ; number = rows.LastNumber(older.Key()) {
		r, err := rows.IfKnown(rows.FindRun(p.v, rows.Target{ID: id, Number: number}))
		if r == nil || err != nil {
			return nil, err
		}
		row, err := p.v.Get(rows.Table, rows.NumberKey(rows.KindDetails, r.Number))
		if err != nil {
			return nil, err
		}
		d, err := rows.ParseDetails(row)
		if err != nil {
			return nil, err
		}
		if r.Seq == o.seq && (r.Parent == parent.Number || d.Root == parent.Pin && r.Pin > o.position) {
			if r.Next != 0 {
				return nil, nil
			}
			return r, nil
		}
		if !older.Next() {
			return nil, older.Err()
		}
	}
}

// checkStillWanted refuses the retry of r if an ancestor repeats r's work. It walks up the ancestors recursively. The
// second argument is the run whose parent is checked next, and is r at first.
func (p *planner) checkStillWanted(r, child *rows.Run) error {
	var parent *rows.Run
	for number := child.Parent; number != 0; number = parent.Next {
		row, err := p.v.Get(rows.Table, rows.NumberKey(rows.KindRun, number))
		if row == nil || err != nil {
			return err
		}
		next, err := rows.ParseRun(number, rows.Clone(row))
		if err != nil {
			return err
		}
		if parent != nil && next.Pin != parent.Pin {
			break // The parent has continued as new, or has started over.
		}
		parent = next
	}
	if parent == nil {
		return nil
	}
	if err := cmp.Or(p.checkNotCutOff(r, child, parent), p.checkNotRestarted(r, parent), p.noteFallback(child, parent), p.checkDecisions(parent, p.staysCanceled), p.checkIDNotReused(r, parent)); err != nil {
		return err
	}
	return p.checkStillWanted(r, parent)
}

// checkIDNotReused warns in the plan that r's work may already be done. It does so if the ancestor has not succeeded,
// and a later run has taken the ancestor's id.
func (p *planner) checkIDNotReused(r, ancestor *rows.Run) error {
	if ancestor.Next != 0 || ancestor.Status == rows.StatusCompleted {
		return nil
	}
	last, err := rows.FindRun(p.v, rows.Target{ID: ancestor.ID})
	if err == nil && last.Number != ancestor.Number {
		p.risk(run.RiskReplaced, r, "run %s works for %s, and a later run with that id may have done its work", r.Name(), ancestor.Name())
	}
	return err
}

// checkNotCutOff refuses the retry of r if an ancestor no longer needs r. That is so if the given parent was reset to a
// point before it started the given child, which is r or an ancestor of r.
func (p *planner) checkNotCutOff(r, child, parent *rows.Run) error {
	if parent.Number == child.Parent {
		return nil
	}
	wanted := false
	err := history.EachRecord(p.v, parent, func(at *log.Record, e *event.Event) error {
		wanted = wanted || at.Position < child.Pin && e.Type == run.HistoryPrefix+run.KindChildStarted && jsonread.NumberOf(e.Data, "seq") == child.Seq
		return nil
	})
	if err == nil && !wanted {
		err = event.Errorf(event.CodeCheckFailed, "run %s is not needed any more: its parent was reset, and %s repeats its work", r.Name(), parent.Name())
	}
	return err
}

var closePolicies = map[run.ClosePolicy]uint64{
	run.CloseCancel: runop.CloseCancel, run.CloseAbandon: runop.CloseAbandon, run.CloseDefault: runop.CloseDefault,
}

func closePolicyOf(child *operation) uint64 {
	return closePolicies[run.ClosePolicy(jsonread.TextIn(child.data, "on_close"))]
}

// checkNotRestarted refuses the retry of r if its ancestor has started over, or will start over when the ancestor's own
// parent is retried. The ancestor then repeats r's work.
func (p *planner) checkNotRestarted(r, ancestor *rows.Run) error {
	if ancestor.Status != rows.StatusFailed || ancestor.Parent == 0 {
		return nil
	}
	if ancestor.Next != 0 {
		return event.Errorf(event.CodeCheckFailed, "run %s is not needed any more: %s has started again, and repeats its work", r.Name(), ancestor.ID)
	}
	n, err := p.ending(ancestor, 0)
	if _, failedCleanup := n.causes(""); err != nil || !n.compensated || len(failedCleanup) > 0 {
		return err
	}
	return event.Errorf(event.CodeCheckFailed, "run %s works for %s, which has compensated and would repeat this work in its parent's retry; to repeat only this run, reset it", r.Name(), ancestor.Name())
}
