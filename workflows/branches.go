package workflows

import (
	"slices"
	"time"

	"github.com/edri-io/edri/internal/format/replayrules"
)

// A function that fails or is canceled may leave branches: coroutines of Go, and handlers of updates. They
// may hold locks, or have steps under way that still succeed. So the run cancels them, and lets them clean
// up and register compensations. docs/host-protocol.md has the same rules for SDKs.

const (
	// cleanupGrace is how long an ending run waits for branches that only wait. One may renew a lease for ever.
	cleanupGrace = time.Minute
	// maxCanceledCalls is how many calls a canceled branch may make without waiting. A loop that ignores
	// errors is then abandoned.
	maxCanceledCalls = 10_000
	// changeLateResults is the change by which an ending run waits for the last phase of a call.
	changeLateResults = "edri.late-results"
)

// branches is the state of a run that stops its branches.
type branches struct {
	stopping bool
	before   uint64      // the number of the last op before the first stop
	grace    *op         // nil: the timer of cleanupGrace is not set
	released bool        // the waits for spared children end
	until    func() bool // what the function's coroutine waits for; nil: it goes on
}

// activity says what the branches of an ending run do.
type activity uint8

const (
	branchesDone activity = iota
	branchesWait
	branchesWork
)

// stopBranches cancels the branches, and waits for their cleanup.
func (m *machine) stopBranches() {
	if !m.hasBranches() || !m.adopts(replayrules.ChangeCleanup) {
		return
	}
	b := &m.branches
	b.stopping = true
	m.oversize.cleanup = true
	if b.before == 0 {
		b.before = m.seq
	}
	m.root.cancel(canceled("the workflow's function has failed"))
	m.awaitBranches(func() bool { return m.activity() != branchesWork })
	if m.activity() == branchesWait && b.grace == nil {
		b.grace = m.setTimer(&scope{m: m}, cleanupGrace)
	}
	m.awaitBranches(func() bool { return m.activity() == branchesDone })
	b.stopping = false
	if !m.cancelled {
		m.root.err = nil // a compensation may use the function's context
	}
}

// awaitBranches waits until cond holds, and the branches have seen all inputs. An op that ended behind a timer of
// this call is no longer open, although its branch has not heard of that yet (arrival.go).
func (m *machine) awaitBranches(cond func() bool) {
	m.whenAllWait(cond)
	unheard := max(m.arrivals.resolved, m.root.phase) > m.arrivals.reached
	if unheard && m.hasBranches() && m.adopts(changeLateResults) {
		m.whenAllWait(func() bool { return m.arrivals.allReached() && cond() })
	}
}

func (m *machine) hasBranches() bool {
	// The first coroutine is the function's.
	return slices.ContainsFunc(m.co.list[1:], func(co *coroutine) bool { return !co.done })
}

func (m *machine) activity() activity {
	b, found := &m.branches, branchesDone
	if !m.hasBranches() {
		return found
	}
	for _, o := range m.ops {
		switch {
		case o.canceled:
			return branchesWork
		case o == b.grace, o.spared, o.onClose() == CloseAbandon:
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

// spares reports whether a failure leaves a child to its close policy.
func (m *machine) spares(o *op) bool {
	if o.kind == opChild && m.branches.stopping && o.seq <= m.branches.before && o.onClose() != CloseCancel {
		o.spared = true
	}
	o.spared = o.spared && !m.cancelled
	return o.spared
}

// outlastsWait reports whether a canceled wait for the op ends without the op's result.
func (o *op) outlastsWait() bool {
	if o.spared && !o.canceled {
		return o.m.branches.released
	}
	return o.scope.err == nil
}

// onClose is empty if the op is no child.
func (o *op) onClose() ClosePolicy {
	start, _ := o.opened.do.(StartChild)
	return start.OnClose
}

// whenAllWait parks the function's coroutine until no other can go on, and cond holds.
func (m *machine) whenAllWait(cond func() bool) {
	m.branches.until = cond
	m.co.current.park(func() bool { return m.branches.until == nil })
}

// runCoroutines lets Go code run until it waits.
func (m *machine) runCoroutines() {
	m.co.turn(m.halted)
	for b := &m.branches; !m.co.stuck && !m.halted() && b.until != nil && b.until(); {
		b.until = nil
		m.co.turn(m.halted)
	}
}

// abandonIfLooping counts a call of a canceled branch.
func (co *coroutine) abandonIfLooping() {
	co.calls++
	if co.calls > maxCanceledCalls {
		co.park(func() bool { return false })
	}
}
