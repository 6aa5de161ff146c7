package rows

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxPinSteps limits the search for a subscription's oldest pending event. The search stops after this many finished
// events, and the next search continues from there.
const maxPinSteps = 1000

// GenerationPin returns the name under which a subscription protects its events from retention.
func GenerationPin(generation uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{KindProgress}, generation)
}

// DeadPin returns the name under which a subscription's dead letters protect their events from retention.
func DeadPin(id uint64) []byte { return binary.BigEndian.AppendUint64([]byte{KindDead}, id) }

// RequestPin returns the name under which a request protects its event from retention. The protection lasts as long as
// the request's row. It also covers the responses, because they have later positions.
func RequestPin() []byte { return []byte{KindRequest} }

// Pin protects a position from retention, and returns the position. If retention has already deleted the event, pin
// returns 0, and the caller continues without the event.
func Pin(tx *core.Tx, position event.Position, name []byte) (event.Position, error) {
	if position < tx.First() {
		return 0, nil
	}
	return position, tx.Pin(position, name)
}

// MovePin moves g.Pin to the oldest event that the subscription still needs. Retention may delete the events before it.
func MovePin(tx *core.Tx, generation uint64, g *Progress) error {
	oldest, err := oldestNeeded(tx, generation, g)
	if err != nil || oldest == g.Pin {
		return err
	}
	if g.Pin != 0 {
		tx.Unpin(g.Pin, GenerationPin(generation))
	}
	g.Pin, err = Pin(tx, oldest, GenerationPin(generation))
	return err
}

// LowerPin makes a subscription protect events from retention, starting at the given position. It does nothing if that
// position is already protected.
func LowerPin(tx *core.Tx, generation uint64, g *Progress, position event.Position) error {
	if g.Pin != 0 && g.Pin <= position {
		return nil
	}
	lower, err := Pin(tx, position, GenerationPin(generation))
	if lower == 0 || err != nil {
		return err
	}
	if g.Pin != 0 {
		tx.Unpin(g.Pin, GenerationPin(generation))
	}
	g.Pin = lower
	return nil
}

// oldestNeeded returns a position below which a subscription needs no event. This is the oldest pending event or, if
// none is pending, the first position beyond the cursor. The result is lower if the search stops at maxPinSteps. Events
// that retention has deleted do not count.
func oldestNeeded(tx *core.Tx, generation uint64, g *Progress) (event.Position, error) {
	first := tx.First()
	// Skip the events that are known to be finished, which lie between g.Trimmed and g.Pin. Below g.Trimmed, only
	// pending events still have rows.
	begin := max(g.Trimmed, g.Pin, first)
	it := ScanEvents(tx, generation, first, begin)
	if it.Next() && it.Position < g.Trimmed {
		defer it.Close()
		return it.Position, nil
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return 0, err
	}
	it = ScanEvents(tx, generation, begin, NoEnd)
	defer it.Close()
	for range maxPinSteps {
		if !it.Next() {
			return max(g.Cursor+1, first), it.Err()
		}
		if !it.Done {
			return it.Position, nil
		}
		begin = it.Position + 1
	}
	return begin, nil
}
