package core

import (
	"fmt"
	"slices"
)

// StateMachine.Observe tells a machine about the changes that took effect. It receives, in order, the notes that the
// machine made in a batch of entries. Notes of failed operations and commits are left out. index is the index of the
// batch's last entry. The apply goroutine calls Observe after views show the changes, but before the node's Applied
// channel closes and before callers get their results. Observe must not block, and must not keep the slice.
//
// A machine with ObservesFirst is told before views show the changes. This ensures that a reader cannot get an event
// with a right that an earlier entry of the same batch revoked. Any other observer may set Foresee, which receives each
// note at that earlier moment. Its readers then know that a view may be ahead of the observed notes.
//
// Every node observes all entries that it applies, including entries that it applies again after a restart. Installing
// a snapshot produces no notes. So code that acts on notes must first start to listen, then read the rows from a new
// view, and then skip the notes up to that view's index.
//
// A StateMachine that needs its rows in memory from the start sets Opened. It is called when the node opens its state,
// and when another state replaces it, before any other code reads the state. It never runs concurrently with Observe,
// whose next notes come from the entries after the view. An error stops the node.
//
// A reader that Opened wakes may still get a view of the old state. So a machine that wakes readers sets Replaced,
// which is called as soon as views show a snapshot's state. Replaced is not called at startup.

// note is a value that was passed to Tx.Note. machine is an index into Mux.machines.
type note struct {
	machine int
	what    any
}

// maxNotes is the largest capacity at which the slice of notes is kept for reuse.
const maxNotes = 4096

// Note queues a value for the Observe function of the transaction's machine, if it has one. The value is delivered only
// if the operation takes effect.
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

// notify passes the notes to their observers, and then removes them. If first is true, it handles only machines with
// ObservesFirst.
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

// Announce calls each machine's Opened function. Call it when the node starts to use this state, before the next Apply.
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
