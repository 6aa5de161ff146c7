package core

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
)

// Deleted data may remain in the state: in the results that client sessions keep for retries, in rows of state
// machines, and in the state file's free pages. An erasure cleans these three places in that order.

// quotes reports whether an encoded edri.v1.OpResult contains data that a state machine stores.
func (m *Mux) quotes(result []byte) bool {
	return m != nil && slices.ContainsFunc(m.machines, func(s StateMachine) bool { return s.Quotes != nil && s.Quotes(result) })
}

// Leftover describes how to remove rows that still contain a copy of deleted data.
type Leftover struct {
	// Op and Body are the number and the encoded message of an operation that removes the data. It does no harm if
	// several nodes propose it. Op is 0 if the rows will be deleted without an extra operation.
	Op   uint32
	Body []byte
	// Purges lists the positions of the events that the operation purges. Only StateMachine.Dependents sets it.
	Purges []event.Position
}

// Leftovers asks all state machines for rows that still contain data that was deleted before an erasure.
func (v *View) Leftovers(erasure event.Position) (all []Leftover, err error) {
	if v.mux == nil {
		return nil, nil
	}
	for _, machine := range v.mux.machines {
		if machine.Leftovers == nil {
			continue
		}
		some, err := machine.Leftovers(v, erasure)
		if err != nil {
			return nil, fmt.Errorf("look for deleted data of %s: %w", machine.Name, err)
		}
		all = append(all, some...)
	}
	return all, nil
}

// SetErased records that this node has finished an erasure. Any goroutine may call it.
func (c *State) SetErased(erasure event.Position) { c.erased.Store(uint64(erasure)) }

// Erased returns the position of the last erasure that was finished since the state was opened.
func (c *State) Erased() event.Position { return event.Position(c.erased.Load()) }
