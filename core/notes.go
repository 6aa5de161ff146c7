package core

import (
	"fmt"
	"slices"
)

// A StateMachine with the function Observe is told of the changes that took effect: it is given
// the notes that the machine made in a batch of entries, in their order, without those of
// failed operations and commits. It is called by the goroutine that applies, after views show
// the changes, but before the node's Applied closes and callers have their answers: it
// must not block. It must not keep the slice. index is that of the last entry.
//
// A machine with ObservesFirst is told before views show the changes. So no reader gets an event by
// rights that an earlier entry of the same batch took away. Any other observer may have Foresee, which
// sees each note at that moment: its readers then know that a view may be ahead of the notes.
//
// Every node observes all entries that it applies, also those applied again after a start. A
// state that came as a snapshot brings no notes: who acts on notes reads the rows first, from a
// view that is taken after it began to listen, and passes over notes up to the view's index.
//
// A StateMachine that needs its rows in memory from the start has Opened. It is called when the node
// opens its state, and when another state takes the place of that: before anybody else reads
// the state, and never beside Observe, whose next notes are of the entries after the view. An
// error stops the node.
//
// Whoever Opened wakes may still get a view of the old state. So a machine that wakes readers has
// Replaced, which is called as soon as views show a snapshot's state, and not at the start.

// note is a note of a machine, which is given as its index in the mux.
type note struct {
	machine int
	what    any
}

// maxNotes bounds the memory for notes that is used again.
const maxNotes = 4096

// Note tells the machine whose table this is, if it has Observe, that something
// took effect, once that is so.
func (t *Tx) Note(what any) {
	if i := t.core.mux.byName[t.machine]; t.core.mux.machines[i].Observe != nil {
		t.core.notes = append(t.core.notes, note{machine: i, what: what})
	}
}

// Notify gives the observers the notes since the last Notify. It is called after
// Publish, by the same goroutine.
func (c *State) Notify() {
	index, _ := c.AppliedIndex()
	c.notify(false, index)
	if cap(c.notes) > maxNotes {
		c.notes, c.observed = nil, nil
	}
}

// foresee shows the machines the notes of the batch that is about to be published.
func (c *State) foresee() {
	for _, n := range c.notes {
		if see := c.mux.machines[n.machine].Foresee; see != nil {
			see(n.what)
		}
	}
}

// notify gives observers their notes and drops these. first: only those with ObservesFirst.
func (c *State) notify(first bool, index uint64) {
	if len(c.notes) == 0 {
		return
	}
	due := func(n note) bool { return !first || c.mux.machines[n.machine].ObservesFirst }
	for i := range c.mux.machines {
		if !due(note{machine: i}) {
			continue
		}
		for _, n := range c.notes {
			if n.machine == i {
				c.observed = append(c.observed, n.what)
			}
		}
		if len(c.observed) > 0 {
			c.mux.machines[i].Observe(index, c.observed)
		}
		clear(c.observed)
		c.observed = c.observed[:0]
	}
	c.notes = slices.DeleteFunc(c.notes, due)
}

// Announce gives the rows of the state to the machines that follow them. It is called once the
// state comes into force, before the next Apply.
func (c *State) Announce() error {
	return c.announce(func(m *StateMachine) func(*View) error { return m.Opened })
}

// AnnounceReplacement tells the machines that views show this state in place of another. It is
// called after Announce, before the next Apply.
func (c *State) AnnounceReplacement() error {
	return c.announce(func(m *StateMachine) func(*View) error { return m.Replaced })
}

func (c *State) announce(hookOf func(*StateMachine) func(*View) error) error {
	if c.mux == nil {
		return nil
	}
	v := c.View()
	defer v.Close()
	for i := range c.mux.machines {
		machine := &c.mux.machines[i]
		if hook := hookOf(machine); hook != nil {
			if err := hook(v); err != nil {
				return fmt.Errorf("open %s: %w", machine.Name, err)
			}
		}
	}
	return nil
}
