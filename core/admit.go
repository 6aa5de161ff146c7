package core

import (
	"slices"

	"github.com/edri-io/edri/event"
)

// The leader checks some operations before it proposes them, against facts that only it knows,
// such as leases. A StateMachine has two functions for that.
//
// Admits reports whether an operation is checked.
//
// Admit is called on the leader, by any goroutine, for each such operation of a commit right before the commit is put
// into the proposer's queue. Operations that it enqueues (consensus.Node.Enqueue) enter the log before the commit. An
// error refuses the whole commit, unexecuted. It must not block.
//
// An admitted commit may still fail. Leadership may end before the commit is in the log, and two commits may be queued
// in a different order than they were admitted in. A new leader may call Admit before the functions of
// consensus.Config.Leading run. Admit is also called when a session retries a commit. It must accept an operation that
// may already have been executed, because apply has the stored result.

// admitter returns the machine that must admit an operation, or nil if the operation needs no admission.
func (m *Mux) admitter(number uint32) *StateMachine {
	if e, ok := m.find(number); ok && e.machine.Admits != nil && e.machine.Admits(number) {
		return e.machine
	}
	return nil
}

// holds reports whether the leader checks one of the operations.
func (m *Mux) holds(ops []op) bool {
	return slices.ContainsFunc(ops, func(o op) bool { return m.admitter(o.number) != nil })
}

// Admit runs the state machines' admission checks on a sealed commit. It returns nil if the commit is admitted, or an
// error in the same form as the errors of apply. It stops at the first refused operation, so that later operations are
// not admitted needlessly. If refusal is not nil, it replaces the result of every check.
func (m *Mux) Admit(sealed []byte, refusal *event.Error) *event.Error {
	var few [4]op
	c := commit{ops: few[:0]}
	if decodeSealed(&c, sealed) != nil { // other checks reject a malformed commit
		return nil
	}
	for i, o := range c.ops {
		a := m.admitter(o.number)
		if a == nil {
			continue
		}
		err := refusal
		if err == nil {
			err = a.Admit(o.number, o.body)
		}
		if err != nil {
			return failure([]event.Violation{{Op: i, Err: err}}, len(c.ops))
		}
	}
	return nil
}
