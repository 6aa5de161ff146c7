package core

import (
	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
)

// A guard is the first operation of a commit, and decides whether the other operations are executed. If the guard
// fails, the commit fails with only the guard's error.

// Guards makes the operation a guard: it comes first in its commit, and the other operations run only if it succeeds.
//
// Apply calls the callback after all operations have succeeded. The callback receives the position of the first event
// that they appended or found as a duplicate. Without such an event, it is the journal's last position. An error from
// the callback stops the node.
func (o *Operation[T]) Guards(passed func(tx *Tx, message T, first event.Position) error) *Operation[T] {
	o.guards, o.passed = true, passed
	return o
}

// Leads requires the operation to come first in its commit. The other operations run only if it succeeds. Unlike
// Guards, Leads takes no callback, and allows a commit without other operations.
func (o *Operation[T]) Leads() *Operation[T] {
	o.guards, o.leads = true, true
	return o
}

func (o *Operation[T]) passedBody(tx *Tx, body []byte, first event.Position) error {
	if o.leads {
		return nil
	}
	message, err := o.decode(body)
	if err != nil {
		return err
	}
	return o.passed(tx, message, first)
}

// guardOf returns a commit's first operation, and reports whether it is a guard. A guard must succeed before the other
// operations run.
func (m *Mux) guardOf(list []codec.Op) (entry, bool) {
	if len(list) < 2 {
		return entry{}, false
	}
	e, ok := m.find(list[0].Number)
	return e, ok && e.columns().guards
}

// checkGuard refuses operation i if it is a misplaced guard. A guard decides whether the other operations run, so it
// must come first in an all-or-nothing commit.
func (m *Mux) checkGuard(c *codec.Commit, i int) *event.Error {
	e, ok := m.find(c.Ops[i].Number)
	if !ok || !e.columns().guards || i == 0 && (len(c.Ops) > 1 || e.columns().leads) && !c.Each {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "%s must stand first, before other operations, in a commit without each", e.columns().name)
}

// noteFirst records p as the position of the commit's first event, unless a position is already recorded.
func (c *applier) noteFirst(p event.Position) {
	if c.first == 0 {
		c.first = p
	}
}

// passGuard runs after all operations of a commit have succeeded. If the first operation has registered a callback with
// Operation.Guards, passGuard calls it.
func (c *applier) passGuard(list []codec.Op) error {
	guard, ok := c.mux.guardOf(list)
	if !ok {
		return nil
	}
	c.noteFirst(c.lastPosition())
	name := guard.machine.Name
	tx := Tx{applier: c, tx: c.overlay, machine: name, table: c.tables.Machines[name]}
	if err := guard.passedBody(&tx, list[0].Body, c.first); err != nil {
		return fatalError{err}
	}
	return nil
}
