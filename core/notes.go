package core

import (
	"fmt"
	"slices"
)

// A note is an in-memory change notification, which an operation queues with Tx.Note. StateMachine.Observe receives, in
// order, the machine's notes from a batch of Raft entries. Notes of failed operations and commits are left out, except
// those of Tx.NoteRefusal. Observe also gets the index of the batch's last entry.
//
// The goroutine that applies entries calls Observe after readers can see the changes. It does so before the node's
// Applied channel closes, and before callers get their results. Observe must not block, and must not keep the slice.
//
// A machine with ObservesFirst is told before readers can see the changes. This ensures that a reader cannot get an
// event with a permission that an earlier entry of the same batch revoked. Any other observer may set Foresee, which
// receives each note at that earlier moment. Its readers then know that a view may be ahead of the observed notes.
//
// Every node observes all entries that it applies, including entries that it applies again after a restart. Installing
// a snapshot produces no notes. So code that acts on notes must first start to listen, then read the rows from a new
// view, and then skip the notes up to that view's index.
//
// A StateMachine that needs its rows in memory from the start sets Opened. It is called when the node opens its state,
// and when another state replaces it, before any other code reads the state. It never runs concurrently with Observe,
// whose next notes come from the entries after the view. An error stops the node.
//
// If the Opened callback wakes a reader, that reader may still get a view of the old state. So a machine that wakes
// readers sets Replaced, which is called as soon as views show a snapshot's state. Replaced is not called at startup.

// note is a change notification that an operation has queued with Tx.Note. It identifies the receiving state machine by
// an index in Mux.machines.
type note struct {
	machine int
	what    any
}

// maxNotes is the largest capacity at which the slice of change notifications is kept for reuse.
const maxNotes = 4096

// Note queues a change notification for the Observe function of the transaction's machine, if it has one. The
// notification is delivered only if the operation takes effect.
func (t *Tx) Note(what any) {
	if i := t.applier.mux.byName[t.machine]; t.applier.mux.machines[i].Observe != nil {
		t.applier.notes = append(t.applier.notes, note{machine: i, what: what})
	}
}

// NoteRefusal is like Note, but the notification is also delivered if the operation or its commit fails.
func (t *Tx) NoteRefusal(what any) {
	if i := t.applier.mux.byName[t.machine]; t.applier.mux.machines[i].Observe != nil {
		t.applier.refusalNotes = append(t.applier.refusalNotes, note{machine: i, what: what})
	}
}

// Notify delivers the queued change notifications (see Tx.Note) to the Observe functions of the state machines. Call it
// after Publish, on the same goroutine.
func (c *State) Notify() {
	index, _ := c.AppliedIndex()
	c.applier.notify(false, index)
	if cap(c.applier.notes) > maxNotes {
		c.applier.notes, c.applier.observed = nil, nil
	}
}

// foresee passes each queued change notification to its state machine's Foresee function, just before
// readers can see the changes.
func (c *applier) foresee() {
	for _, n := range c.notes {
		if see := c.mux.machines[n.machine].Foresee; see != nil {
			see(n.what)
		}
	}
}

// notify delivers the queued change notifications to the state machines' Observe functions, and removes them from the
// queue. If the flag (first) is true, it handles only machines that set ObservesFirst.
func (c *applier) notify(first bool, index uint64) {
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

// AnnounceReplacement tells the state machines that this state has replaced another, and that readers now see it. Call
// it after Announce, before the next Apply.
func (c *State) AnnounceReplacement() error {
	return c.announce(func(m *StateMachine) func(*View) error { return m.Replaced })
}

func (c *State) announce(hookOf func(*StateMachine) func(*View) error) error {
	if c.applier.mux == nil {
		return nil
	}
	v := c.View()
	defer v.Close()
	for i := range c.applier.mux.machines {
		machine := &c.applier.mux.machines[i]
		if hook := hookOf(machine); hook != nil {
			if err := hook(v); err != nil {
				return fmt.Errorf("open %s: %w", machine.Name, err)
			}
		}
	}
	return nil
}
