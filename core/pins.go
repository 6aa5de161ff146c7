package core

import (
	"bytes"
	"fmt"
	"iter"

	"github.com/edri-io/edri/event"
)

// A state machine that will still read events of the journal pins them, in the
// same transaction that makes it need them: retention then stops there on every
// node. Pins are rows of the core's table
//
//	BE8 position | machine | 0 | name -> 1
//
// so that the lowest pin is the first row. Pins block retention, but not purges. Mux.CheckPurge blocks purges.

// First is the first position that retention has left. Lower ones cannot be pinned
// any more.
func (t *Tx) First() event.Position { return max(t.core.meta.Mark.First, 1) }

// Pin stops retention from deleting events from position on, until Unpin is called with the same position and name. Pin
// is idempotent. A position below First fails with the code compacted.
func (t *Tx) Pin(position event.Position, name []byte) error {
	if first := t.First(); position < first {
		e := event.Errorf(event.CodeCompacted, "pin position %d: the journal begins at %d", position, first)
		e.First = first
		return e
	}
	key, value := t.pinKey(position, name), []byte{1}
	t.core.hashRow(t.core.tables.pins, key, value, false)
	t.tx.Put(t.core.tables.pins, key, value)
	return nil
}

// Unpin removes a pin, if it exists.
func (t *Tx) Unpin(position event.Position, name []byte) {
	key := t.pinKey(position, name)
	t.core.hashRow(t.core.tables.pins, key, nil, true)
	t.tx.Delete(t.core.tables.pins, key)
}

func (t *Tx) pinKey(position event.Position, name []byte) []byte {
	return pinKey(position, t.machine, name)
}

func pinKey(position event.Position, machine string, name []byte) []byte {
	key := append(be8(uint64(position)), machine...)
	return append(append(key, 0), name...)
}

// Pin keeps retention from deleting an event.
type Pin struct {
	Position event.Position
	Name     []byte
}

// Pins yields a state machine's pins in ascending order. It starts after the given pin, and stops before the position
// below. Pass the zero Pin to start at the beginning. It stops after the first error.
func (v *View) Pins(machine string, after Pin, below event.Position) iter.Seq2[Pin, error] {
	lo, mark := append(pinKey(after.Position, machine, after.Name), 0), append([]byte(machine), 0)
	return func(yield func(Pin, error) bool) {
		it := v.state.Scan(v.core.tables.pins, lo, be8(uint64(below)), false)
		defer it.Close()
		for it.Next() {
			if len(it.Key()) < 8 {
				yield(Pin{}, fmt.Errorf("%w: a pin's key has %d bytes", errRow, len(it.Key())))
				return
			}
			name, own := bytes.CutPrefix(it.Key()[8:], mark)
			if own && !yield(Pin{event.Position(be64(it.Key())), bytes.Clone(name)}, nil) {
				return
			}
		}
		if err := it.Err(); err != nil {
			yield(Pin{}, fmt.Errorf("read pins: %w", err))
		}
	}
}
