package core

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// A StateMachine with the functions Reacts and Appended reacts to each appended event, in the
// transaction that appends it.
//
// Reacts reports whether the machine waits for any event at all. It is asked at an entry's
// first event, with the machine's own table: if it does not, the others cost nothing. An error
// stops the node.
//
// Appended is called in apply, with the machine's own table, for each event that was not there
// before. It must append none. Its errors stop the node. It must not keep its arguments.

// Appended is an event that was just appended.
type Appended struct {
	Stream   string
	Position event.Position
	Event    []byte
	Revision event.Revision
	Stamp    int64 // nanoseconds since 1970
}

// reactor is such a machine during an entry.
type reactor struct {
	machine *StateMachine
	asked   bool // since the entry began
	reacts  bool
}

// React makes the machine's Appended be called from now on, where Reacts was false when
// it was asked.
func (t *Tx) React() {
	for i := range t.core.reactors {
		if r := &t.core.reactors[i]; r.machine.Name == t.machine {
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

// react lets the machines go on after an append. layer has the changes so far of the
// operation that appended; nil: the operation is an append and nothing else.
//
// That a machine does not react is remembered for one entry at most, and forgotten when
// changes are taken back: see rollback.
func (c *State) react(layer *store.Tx, e Appended) error {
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
		tx := Tx{core: c, tx: layer, machine: r.machine.Name, table: c.tables.of(r.machine.Name)}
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
	return fmt.Errorf("%s reacts to position %d: %w", r.machine.Name, e.Position, unrefusable{err})
}

// unrefusable hides that an error is an *event.Error, which would only fail the operation.
// errors.Is still finds the other errors in it, by which the node ends.
type unrefusable struct{ error }

func (u unrefusable) Is(target error) bool { return errors.Is(u.error, target) }

// askAgain is called when changes are taken back: a machine that did not react may do so
// now, for the changes that ended its waits may be among them.
func (c *State) askAgain() {
	for i := range c.reactors {
		if r := &c.reactors[i]; !r.reacts {
			r.asked = false
		}
	}
}

// beginReactions is called when an entry begins.
func (c *State) beginReactions() {
	for i := range c.reactors {
		c.reactors[i].asked = false
	}
}
