package core

import "github.com/edri-io/edri/event"

// A guard is an operation that decides whether the others of its commit are executed. It stands first.
// If it fails, the commit fails with its error alone.

// Guards makes the operation a guard. passed is called in apply when the others took effect, with the
// position of the first event that they appended, or found as a duplicate; without one, of the journal's
// last. Its errors stop the node.
func (o *Operation[T]) Guards(passed func(tx *Tx, message T, first event.Position) error) *Operation[T] {
	o.guards, o.passed = true, passed
	return o
}

// Leads makes the operation a guard that may stand alone, and that is not told of the others.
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

// guardOf returns the guard of a commit, false if it has none.
func (m *Mux) guardOf(list []op) (entry, bool) {
	if len(list) < 2 {
		return entry{}, false
	}
	e, ok := m.find(list[0].number)
	return e, ok && e.columns().guards
}

// checkGuard refuses a guard that guards nothing.
func (m *Mux) checkGuard(c *commit, i int) *event.Error {
	e, ok := m.find(c.ops[i].number)
	if !ok || !e.columns().guards || i == 0 && (len(c.ops) > 1 || e.columns().leads) && !c.each {
		return nil
	}
	return event.Errorf(event.CodeInvalid, "%s must stand first, before other operations, in a commit without each", e.columns().name)
}

// noteFirst notes where an event of the commit stands.
func (c *State) noteFirst(p event.Position) {
	if c.first == 0 {
		c.first = p
	}
}

// passGuard tells the guard of a commit, if it has one, that the others took effect.
func (c *State) passGuard(list []op) error {
	guard, ok := c.mux.guardOf(list)
	if !ok {
		return nil
	}
	c.noteFirst(c.lastPosition())
	name := guard.machine.Name
	tx := Tx{core: c, tx: c.overlay, machine: name, table: c.tables.machines[name]}
	if err := guard.passedBody(&tx, list[0].body, c.first); err != nil {
		return unrefusable{err}
	}
	return nil
}
