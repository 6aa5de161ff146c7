package core

import (
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// A StateMachine with the functions Reacts and Appended reacts to each appended event, in the
// transaction that appends it.
//
// Reacts reports whether the machine is waiting for any event. It is called at a Raft entry's first event,
// with the machine's own table. If it returns false, the machine is skipped for the entry's other events.
// An error stops the node.
//
// Appended is called in apply, with the machine's own table, for each event that is not a duplicate. It must not append
// events. Its errors stop the node. It must not keep its arguments.

// Appended is an event that was just appended.
type Appended struct {
	Stream   string
	Position event.Position
	Event    []byte
	Revision event.Revision
	Stamp    int64 // nanoseconds since 1970
}

// reactor tracks, during one Raft entry, whether a machine's Appended function must be called.
type reactor struct {
	machine *StateMachine
	asked   bool // the machine was already asked in this Raft entry whether it waits for events
	reacts  bool
	cost    int // see Tx.ReactionCost
}

// ReactionCost returns a counter with which a state machine's Appended callback can limit its work. The counter is 0 at
// the start of each Raft entry. A failed commit does not take its additions back.
func (t *Tx) ReactionCost() *int {
	i := slices.IndexFunc(t.applier.reactors, func(r reactor) bool { return r.machine.Name == t.machine })
	return &t.applier.reactors[i].cost
}

// React makes sure that the state machine's Appended callback receives the following events. It overrides a false
// result that the machine's Reacts callback gave earlier in this Raft entry.
func (t *Tx) React() {
	for i := range t.applier.reactors {
		if r := &t.applier.reactors[i]; r.machine.Name == t.machine {
			r.asked, r.reacts = true, true
		}
	}
}

func reactorsOf(mux *Mux) []reactor {
	var list []reactor
	if mux != nil {
		for i := range mux.machines {
			if machine := &mux.machines[i]; machine.Appended != nil {
				list = append(list, reactor{machine: machine})
			}
		}
	}
	return list
}

// react calls the machines' Appended functions for a new event. The given transaction holds the changes that the
// appending operation has made so far. It is nil for a plain append.
//
// A false result of Reacts is cached until the entry ends, or until changes are rolled back (see rollback).
func (c *applier) react(layer *store.Tx, e Appended) error {
	for i := range c.reactors {
		r := &c.reactors[i]
		if r.asked && !r.reacts {
			continue
		}
		if layer == nil {
			if c.overlay == nil {
				c.overlay = c.tx.Scratch()
			}
			layer = c.overlay
		}
		tx := Tx{applier: c, tx: layer, machine: r.machine.Name, table: c.tables.Of(r.machine.Name)}
		if !r.asked {
			reacts, err := r.machine.Reacts(&tx)
			if err != nil {
				return reactionError(r, e, err)
			}
			r.asked, r.reacts = true, reacts
			if !reacts {
				continue
			}
		}
		if err := r.machine.Appended(&tx, e); err != nil {
			return reactionError(r, e, err)
		}
	}
	return nil
}

func reactionError(r *reactor, e Appended, err error) error {
	return fmt.Errorf("%s reacts to position %d: %w", r.machine.Name, e.Position, fatalError{err})
}

// fatalError wraps an error so that it stops the node. It hides an *event.Error from errors.As, because such an error
// would only fail the operation. errors.Is still finds the wrapped errors, which say why the node stops.
type fatalError struct{ error }

func (u fatalError) Is(target error) bool { return errors.Is(u.error, target) }

// recheckReactors runs after a rollback. The rollback may have undone the change that ended a state machine's wait for
// events. So machines that were not waiting will be asked again (StateMachine.Reacts).
func (c *applier) recheckReactors() {
	for i := range c.reactors {
		if r := &c.reactors[i]; !r.reacts {
			r.asked = false
		}
	}
}

// beginReactions runs at the start of each Raft entry. It makes sure that each state machine is asked again whether it
// waits for events.
func (c *applier) beginReactions() {
	for i := range c.reactors {
		c.reactors[i].asked = false
		c.reactors[i].cost = 0
	}
}
