package machine

import (
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// A workflow function that fails or is canceled may leave branches: coroutines that workflows.Go has started, and
// handlers of updates. They may hold locks, or have steps under way that still succeed. So the run cancels them, and
// lets them clean up and register compensations. docs/internals/host-commands.md has the same rules for SDKs.

const (
	// cleanupGrace is how long an ending run waits for coroutines that are idle, such as a coroutine that sleeps.
	// The limit is needed because a coroutine may loop for ever, for example to renew a lease.
	cleanupGrace = time.Minute
	// maxCanceledCalls is how many API calls a canceled coroutine may make without waiting. A loop that
	// ignores errors is then abandoned.
	maxCanceledCalls = 10_000
	// changeLateResults names a change of behaviour (see Version): an ending run waits until its other
	// coroutines have seen all inputs that arrived together.
	changeLateResults = "edri.late-results"
)

// branches tracks how an ending run stops its coroutines. A branch is any coroutine except the workflow's main
// function.
type branches struct {
	stopping bool
	before   uint64      // number of the last operation that began before the run stopped its coroutines
	grace    *Op         // the timer for cleanupGrace, or nil if it is not set
	released bool        // coroutines no longer wait for child runs that branches.spares left running
	until    func() bool // the condition that the main coroutine waits for, or nil

	// The parts of the machine that it uses.
	arrivals *arrivals
	co       *coroutines
	ops      *opTable
	outcome  *outcome
	recorder *recorder
	root     *scope
	rules    *rules
	settling *settling
}

// activity says what the remaining coroutines of an ending run are doing.
type activity uint8

const (
	branchesDone activity = iota
	branchesWait
	branchesWork
)

// stopBranches cancels the run's branches (all coroutines except the main function) and its open work, and waits for
// their cleanup.
func (m *Machine) stopBranches() {
	b := &m.branches
	if !(m.co.hasBranches() || m.rules.settles() && m.ops.hasOp((*Op).needsStop)) || !m.recorder.adopts(replayrules.ChangeCleanup) {
		m.branches.awaitCanceledChildren()
		return
	}
	b.stopping = true
	m.oversize.cleanup = true
	if b.before == 0 {
		b.before = m.ops.last
	}
	m.root.cancel(run.Cancellation("the workflow's function has failed"))
	m.branches.awaitBranches(func() bool { return m.branches.activity() != branchesWork })
	if m.branches.activity() == branchesWait && b.grace == nil {
		b.grace = m.setTimer(&scope{m: m}, cleanupGrace)
	}
	m.branches.awaitBranches(func() bool { return m.branches.activity() == branchesDone })
	m.branches.awaitCanceledChildren()
	b.stopping = false
	if !m.settling.cancelled {
		m.root.err = nil // a compensation may use the function's context
	}
}

// awaitBranches waits until cond returns true and the run's other coroutines have seen all inputs.
//
// The second condition matters if a timer and a later result arrived together. The result's operation has then
// ended, but the coroutine that waits for it has not been woken yet (see arrival_order.go).
func (b *branches) awaitBranches(cond func() bool) {
	b.whenAllWait(cond)
	unheard := max(b.arrivals.resolved, b.root.phase) > b.arrivals.reached
	if unheard && b.co.hasBranches() && b.recorder.adopts(changeLateResults) {
		b.whenAllWait(func() bool { return b.arrivals.allReached() && cond() })
	}
}

func (b *branches) activity() activity {
	found := branchesDone
	if !b.co.hasBranches() {
		if b.rules.settles() && b.ops.hasOp((*Op).isStopping) {
			return branchesWork
		}
		return found
	}
	for _, o := range b.ops.open {
		switch {
		case o.canceled:
			return branchesWork
		case o == b.grace, o.spared, o.onClose() == run.CloseAbandon:
		case o.kind == opTimer, o.kind == opEvent, o.kind == opChild && o.seq <= b.before:
			if b.grace == nil || !b.grace.done {
				found = branchesWait
			}
		default:
			return branchesWork
		}
	}
	return found
}

// spares reports whether o is a child run that a failing run does not cancel. The child's close policy then
// decides what happens to it.
func (b *branches) spares(o *Op) bool {
	if o.kind == opChild && b.stopping && o.seq <= b.before && o.onClose() != run.CloseCancel && o.onClose() != run.CloseDefault {
		o.spared = true
	}
	o.spared = o.spared && !b.settling.cancelled
	return o.spared
}

// outlastsWait reports whether a cancel ends the wait for this operation, even though the operation has no result
// yet.
func (o *Op) outlastsWait() bool {
	if o.spared && !o.canceled {
		return o.m.branches.released
	}
	return o.scope.err == nil
}

// onClose returns the close policy of a child, or "" for any other operation.
func (o *Op) onClose() run.ClosePolicy {
	start, _ := o.opened.do.(run.StartChild)
	return start.OnClose
}

// whenAllWait suspends the main coroutine until all other coroutines are waiting and cond holds.
func (b *branches) whenAllWait(cond func() bool) {
	b.until = cond
	b.co.current.park(func() bool { return b.until == nil })
}

// runCoroutines lets Go code run until it waits.
func (b *branches) runCoroutines() {
	b.co.turn(b.outcome.halted)
	for !b.co.stuck && !b.outcome.halted() && b.until != nil && b.until() {
		b.until = nil
		b.co.turn(b.outcome.halted)
	}
}

// abandonIfLooping counts an API call of a canceled coroutine. It suspends the coroutine for ever after too
// many calls without a wait.
func (co *coroutine) abandonIfLooping() {
	co.calls++
	if co.calls > maxCanceledCalls {
		co.park(func() bool { return false })
	}
}
