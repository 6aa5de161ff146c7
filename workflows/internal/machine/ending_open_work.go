package machine

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// Every ending settles the run's open work: its steps, requests and children (ADR 130). A function that succeeds waits
// for that work, for at most the grace period. A function that fails cancels it (machine_branches.go).
//
// The SDKs of other languages wait by themselves, since only they know which operations have lost a race. They share
// the grace period's timer, and its report, through the command "grace".

const defaultGracePeriod = time.Minute

// settling is the state of a run that is ending.
type settling struct {
	timedOut bool // the run has exceeded its timeout, so its function cannot succeed any more
	// returned is true if a Go function has succeeded. Its branches then see no signals, because they could no longer
	// change the result or the next run's input.
	returned bool
	grace    *Op // the timer that limits the wait after a success, or nil
}

// settles reports whether the run waits for its open work when it ends. Runs with older rules do not.
func (m *Machine) settles() bool { return m.rules() >= replayrules.Defaults07 }

func (d *Definition) gracePeriod() time.Duration {
	return cmp.Or(d.Options.GracePeriod, defaultGracePeriod)
}

// currentBranch returns the future of the running coroutine, or nil if Go has not started that coroutine.
func (m *Machine) currentBranch() *Op {
	if m.co.current == nil {
		return nil
	}
	return m.co.current.branch
}

func (m *Machine) hasOp(f func(*Op) bool) bool {
	for _, o := range m.ops {
		if f(o) {
			return true
		}
	}
	return false
}

// isOwed reports whether an open operation is work that the code still wants to be done.
func (o *Op) isOwed() bool {
	isWork := o.kind == opStep || o.kind == opRequest || o.kind == opSend || o.onClose() == run.CloseDefault
	return isWork && !o.canceled && !o.hasLost()
}

// hasLost reports whether an operation, or a branch that it belongs to, has lost a race.
func (o *Op) hasLost() bool {
	return o.givenUp || o.branch != nil && !o.branch.done && o.branch.hasLost()
}

// needsStop reports whether a failing run must cancel an open operation before it compensates.
func (o *Op) needsStop() bool {
	return o.kind == opStep || o.kind == opRequest || o.onClose() == run.CloseDefault || o.onClose() == run.CloseCancel
}

// isStopping reports whether a failing run waits for a canceled operation, even if no branch does.
func (o *Op) isStopping() bool { return o.canceled && (o.kind == opChild || !o.hasLost()) }

// awaitOpenWork is called when a Go function has succeeded. It waits for the work that is owed.
func (m *Machine) awaitOpenWork() {
	if !m.settles() || !m.hasBranches() && !m.hasOp((*Op).isOwed) {
		return
	}
	m.settling.returned = true
	m.whenAllWait(m.arrivals.allReached)
	if !m.hasOp((*Op).isOwed) {
		return
	}
	grace := m.beginGrace()
	m.whenAllWait(func() bool { return grace.isReady() || m.arrivals.allReached() && !m.hasOp((*Op).isOwed) })
}

// beginGrace sets the timer that limits the wait for open work. Updates go to the next run from now on.
func (m *Machine) beginGrace() *Op {
	o, period := m.open(&scope{m: m}, opTimer, ""), m.def.gracePeriod()
	m.settling.grace = o
	if o.done { // the run has reached a limit
		m.listOverdueWork()
		return o
	}
	m.emitOpen(o, run.KindTimerSet, run.MustMarshal(run.TimerRecord{Seq: o.seq, For: period.String(), Grace: true}), run.SetTimer{Seq: o.seq, After: period})
	return o
}

// listOverdueWork lists the work that is open when the grace period ends. The run's end then cancels that work.
//
// It does not leave the list to the end, because a result may arrive together with the timer. The branch that
// waits for that result is still cut off.
func (m *Machine) listOverdueWork() {
	for _, o := range m.ops {
		kind := unfinished.CallInterrupted
		switch {
		case !o.isOwed():
			continue
		case o.kind == opChild:
			kind = unfinished.ChildNotAwaited
		case o.inDoubt:
		case o.state == opBackoff || o.state == opBlocked:
			kind = unfinished.StepFailing
		case o.state == opQueued || o.state == opPermit:
			kind = unfinished.StepNotBegun
		}
		o.overdue = true
		m.unfinished.add(kind, o.name, 1)
	}
}

// awaitCompensation waits for the work that a compensation has begun and not awaited. It takes the number of the last
// operation before that compensation.
func (m *Machine) awaitCompensation(before uint64) {
	isOpen := func(o *Op) bool { return o.seq > before && o.isOwed() }
	if m.settles() && m.hasBranches() || m.hasOp(isOpen) && m.adoptsEndings() {
		m.whenAllWait(func() bool { return m.arrivals.allReached() && !m.hasOp(isOpen) })
	}
}

// awaitCanceledChildren lets a canceled run wait for the children that its end would terminate during their cleanup.
func (m *Machine) awaitCanceledChildren() {
	cleansUp := func(o *Op) bool { return o.canceled && o.awaited && o.onClose() == run.CloseTerminate }
	if m.cancelled && m.hasOp(cleansUp) && m.adoptsEndings() {
		m.whenAllWait(func() bool { return !m.hasOp(cleansUp) })
	}
}

func (m *Machine) adoptsEndings() bool { return m.settles() || m.adopts(replayrules.ChangeEndings) }
