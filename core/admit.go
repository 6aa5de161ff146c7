package core

import (
	"math"
	"slices"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
)

// The leader checks some operations before it adds them to the Raft log. This admission check uses facts that only the
// leader knows, such as which consumer holds a delivery. A StateMachine sets two functions for the check.
//
// Admits reports whether an operation needs the check.
//
// The leader calls Admit for each such operation, right before it queues the commit for the log. Any goroutine may make
// the call. Operations that Admit enqueues (consensus.Node.Enqueue) enter the log before the commit. If Admit returns
// an error, the leader refuses the whole commit without executing it. Admit must not block.
//
// An admitted commit may still fail. Leadership may end before the commit is in the log, and two commits may be queued
// in a different order than they were admitted in. A new leader may call Admit before the functions of
// consensus.Config.Leading run.
//
// Admit is also called when a session retries a commit. So Admit must accept an operation that may already have been
// executed, so that the retry gets the stored result.

// admitter returns the state machine that must check an operation on the leader, before the operation enters the Raft
// log. It returns nil if the operation needs no such check.
func (m *Mux) admitter(number uint32) *StateMachine {
	if e, ok := m.find(number); ok && e.machine.Admits != nil && e.machine.Admits(number) {
		return e.machine
	}
	return nil
}

// holds reports whether the leader must check any of the operations before it adds their commit to the Raft log.
func (m *Mux) holds(ops []codec.Op) bool {
	return slices.ContainsFunc(ops, func(o codec.Op) bool { return m.admitter(o.Number) != nil })
}

// Admit lets the state machines check a commit on the leader, before the commit enters the Raft log. The commit must
// come from Seal.Append.
//
// Admit returns nil if all checks pass. Otherwise it stops at the first refused operation, and returns an error in the
// same form as for a failed commit. A refusal that passes by itself is the error of the whole commit, so that every
// client sends the commit again.
//
// If the caller passes an error (refusal), every operation that needs a check fails with that error.
func (m *Mux) Admit(sealed []byte, refusal *event.Error) *event.Error {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	if codec.DecodeSealed(&c, sealed) != nil { // other checks reject a malformed commit
		return nil
	}
	for i, o := range c.Ops {
		a := m.admitter(o.Number)
		if a == nil {
			continue
		}
		err := refusal
		if err == nil {
			err = a.Admit(o.Number, o.Body)
		}
		if err == nil {
			continue
		}
		switch err.Code {
		case event.CodeOverloaded, event.CodeUnavailable, event.CodeNotLeader:
			return err
		}
		return failure([]event.Violation{{Op: i, Err: err}}, len(c.Ops))
	}
	return nil
}

// Stores reports whether an encoded commit adds to the stored data, and so must be refused while disks are full.
// Opening a client session does not count. Sessions are small and limited in number, and a client needs a session to
// send an append and learn that it is refused.
func (m *Mux) Stores(sealed []byte) bool {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	if _, err := c.Decode(sealed, math.MaxInt); err != nil {
		return false // other checks reject a malformed commit
	}
	return slices.ContainsFunc(c.Ops, func(o codec.Op) bool {
		if !ops.OfMachine(o.Number) {
			return o.Number == ops.Append
		}
		e, ok := m.find(o.Number)
		return !ok || !e.columns().spares
	})
}
