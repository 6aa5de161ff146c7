package core

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"iter"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
)

// A pin keeps retention from deleting the events from a position on. A state machine sets the pin in the same
// transaction in which it starts to need the events, so retention stops there on every node. Pins are rows of the table
// "pins". The stored layout is (BE8 means 8 bytes, big-endian):
//
//	BE8 position | machine | 0 | name -> 1
//
// So the lowest pin is the first row. Pins block retention, but not purges. Mux.CheckPurge blocks purges.

// First returns the oldest position that retention has not deleted. Tx.Pin fails for lower positions.
func (t *Tx) First() event.Position { return max(t.applier.meta.Mark.First, 1) }

// Pin stops retention from deleting events from the given position on, until Unpin is called with the same position and
// name. Pin is idempotent. A position below First fails with the code compacted.
func (t *Tx) Pin(position event.Position, name []byte) error {
	if first := t.First(); position < first {
		e := event.Errorf(event.CodeCompacted, "pin position %d: the journal begins at %d", position, first)
		e.First = first
		return e
	}
	key, value := t.pinKey(position, name), []byte{1}
	t.applier.hash.Row(t.applier.tables.Pins, key, value, false)
	t.tx.Put(t.applier.tables.Pins, key, value)
	return nil
}

// Unpin ends the protection from retention that Pin set with the same position and name, if there is any.
func (t *Tx) Unpin(position event.Position, name []byte) {
	key := t.pinKey(position, name)
	t.applier.hash.Row(t.applier.tables.Pins, key, nil, true)
	t.tx.Delete(t.applier.tables.Pins, key)
}

// IsPinned reports whether the machine has a pin at a position whose name has a prefix.
func (t *Tx) IsPinned(position event.Position, prefix []byte) (bool, error) {
	lo := t.pinKey(position, prefix)
	it := t.tx.Scan(t.applier.tables.Pins, lo, rows.PrefixEnd(string(lo)), false)
	defer it.Close()
	return it.Next(), it.Err()
}

func (t *Tx) pinKey(position event.Position, name []byte) []byte {
	return pinKey(position, t.machine, name)
}

func pinKey(position event.Position, machine string, name []byte) []byte {
	key := append(binary.BigEndian.AppendUint64(make([]byte, 0, 48), uint64(position)), machine...)
	return append(append(key, 0), name...)
}

// Pin keeps retention from deleting an event.
type Pin struct {
	Position event.Position
	Name     []byte
}

// Pins yields the positions that a state machine protects from retention, in ascending order. It starts after the given
// pin, and stops before the given position. Pass the zero Pin to start at the beginning. Pins stops after the first
// error.
func (v *View) Pins(machine string, after Pin, below event.Position) iter.Seq2[Pin, error] {
	lo, mark := append(pinKey(after.Position, machine, after.Name), 0), append([]byte(machine), 0)
	return func(yield func(Pin, error) bool) {
		it := v.state.Scan(v.tables.Pins, lo, rows.BE8(uint64(below)), false)
		defer it.Close()
		for it.Next() {
			if len(it.Key()) < 8 {
				yield(Pin{}, fmt.Errorf("%w: a pin's key has %d bytes", rows.ErrCorrupt, len(it.Key())))
				return
			}
			name, own := bytes.CutPrefix(it.Key()[8:], mark)
			if own && !yield(Pin{event.Position(rows.Uint64(it.Key())), bytes.Clone(name)}, nil) {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Pin{}, fmt.Errorf("read pins: %w", err))
		}
	}
}

// pinOf decodes the stored key of a pin, which protects events from retention. It also returns the state machine that
// set the pin. The pin's name points into the key, and is not a copy.
func (m *Mux) pinOf(key []byte) (*StateMachine, Pin, error) {
	name, rest, ok := bytes.Cut(key[min(len(key), 8):], []byte{0})
	if !ok {
		return nil, Pin{}, fmt.Errorf("%w: a pin's key is %x", rows.ErrCorrupt, key)
	}
	pin := Pin{Position: event.Position(rows.Uint64(key)), Name: rest}
	if m == nil {
		return nil, pin, nil
	}
	i, ok := m.byName[string(name)]
	if !ok {
		return nil, pin, nil
	}
	return &m.machines[i], pin, nil
}
