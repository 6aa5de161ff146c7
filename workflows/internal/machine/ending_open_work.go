package machine

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// Every ending settles the run's open work: its steps, requests and children (ADR 130). A function that succeeds waits
// for that work, for at most the grace period. A function that fails cancels it (ending_branches.go).
//
// The SDKs of other languages wait by themselves, since only they know which operations have lost a race. They share
// the grace period's timer, and its report, through the command "grace".

const defaultGracePeriod = time.Minute

// settling is the state of a run that is ending.
type settling struct {
	cancelled bool // the run was asked to end
	timedOut  bool // the run has exceeded its timeout, so its function cannot succeed any more
	// returned is true if a Go function has succeeded. Its branches then see no signals, because they could no longer
	// change the result or the next run's input.
	returned bool
	grace    *Op // the timer that limits the wait after a success, or nil
}

func (d *Definition) gracePeriod() time.Duration {
	return cmp.Or(d.Options.GracePeriod, defaultGracePeriod)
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
	if !m.rules.settles() || !m.co.hasBranches() && !m.ops.hasOp((*Op).isOwed) {
		return
	}
	m.settling.returned = true
	m.branches.whenAllWait(m.arrivals.allReached)
	if !m.ops.hasOp((*Op).isOwed) {
		return
	}
	grace := m.beginGrace()
	m.branches.whenAllWait(func() bool { return grace.isReady() || m.arrivals.allReached() && !m.ops.hasOp((*Op).isOwed) })
}

// beginGrace sets the timer that limits the wait for open work. Updates go to the next run from now on.
func (m *Machine) beginGrace() *Op {
	o, period := m.open(&scope{m: m}, opTimer, ""), m.def.gracePeriod()
	m.settling.grace = o
	if o.done { // the run has reached a limit
		m.unfinished.listOverdueWork()
		return o
	}
	m.recorder.emitOpen(o, run.KindTimerSet, run.MustMarshal(run.TimerRecord{Seq: o.seq, For: period.String(), Grace: true}), run.SetTimer{Seq: o.seq, After: period})
	return o
}

// listOverdueWork lists the work that is open when the grace period ends. The run's end then cancels that work.
//
// It does not leave the list to the end, because a result may arrive together with the timer. The branch that
// waits for that result is still cut off.
func (u *unfinishedWork) listOverdueWork() {
	for _, o := range u.ops.open {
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
		u.add(kind, o.name, 1)
	}
}

// awaitCompensation waits for the work that a compensation has begun and not awaited. It takes the number of the last
// operation before that compensation.
func (b *branches) awaitCompensation(before uint64) {
	isOpen := func(o *Op) bool { return o.seq > before && o.isOwed() }
	if b.rules.settles() && b.co.hasBranches() || b.ops.hasOp(isOpen) && b.recorder.adoptsEndings() {
		b.whenAllWait(func() bool { return b.arrivals.allReached() && !b.ops.hasOp(isOpen) })
	}
}

// awaitCanceledChildren lets a canceled run wait for the children that its end would terminate during their cleanup.
func (b *branches) awaitCanceledChildren() {
	cleansUp := func(o *Op) bool { return o.canceled && o.awaited && o.onClose() == run.CloseTerminate }
	if b.settling.cancelled && b.ops.hasOp(cleansUp) && b.recorder.adoptsEndings() {
		b.whenAllWait(func() bool { return !b.ops.hasOp(cleansUp) })
	}
}

func (rec *recorder) adoptsEndings() bool {
	return rec.rules.settles() || rec.adopts(replayrules.ChangeEndings)
}
