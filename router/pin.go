package router

import (
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxPinSteps limits the search for a subscription's oldest pending event. The search stops after this many finished
// events, and the next search continues from there.
const maxPinSteps = 1000

func generationPin(generation uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{kindProgress}, generation)
}

func deadPin(id uint64) []byte { return binary.BigEndian.AppendUint64([]byte{kindDead}, id) }

// requestPin returns the name under which a request protects its event from retention. The protection lasts as long as
// the request's row. It also covers the responses, because they have later positions.
func requestPin() []byte { return []byte{kindRequest} }

// pin protects a position from retention, and returns the position. If retention has already deleted the event, pin
// returns 0, and the caller continues without the event.
func pin(tx *core.Tx, position event.Position, name []byte) (event.Position, error) {
	if position < tx.First() {
		return 0, nil
	}
	return position, tx.Pin(position, name)
}

// holds returns the age and size up to which a subscription can keep retention from deleting its events.
//
// Beyond these limits, the retention rules for single streams or types ignore the row that protects the events (the
// pin). The pin stays, because it still protects the events that no such rule covers.
//
// The pins of dead letters and requests are removed by the leader instead (lead_pins.go).
func holds(v *core.View, p core.Pin) (age time.Duration, bytes uint64, err error) {
	if len(p.Name) != 9 || p.Name[0] != kindProgress {
		return 0, 0, nil
	}
	s, _, err := subscriptionOfPin(v, p)
	return s.Config.MaxHoldAge, uint64(s.Config.MaxHoldBytes), err
}

// movePin moves g.pin to the oldest event that the subscription still needs. Retention may delete the events before it.
func movePin(tx *core.Tx, generation uint64, g *progress) error {
	oldest, err := oldestNeeded(tx, generation, g)
	if err != nil || oldest == g.pin {
		return err
	}
	if g.pin != 0 {
		tx.Unpin(g.pin, generationPin(generation))
	}
	g.pin, err = pin(tx, oldest, generationPin(generation))
	return err
}

// lowerPin makes a subscription protect events from retention, starting at the given position. It does nothing if that
// position is already protected.
func lowerPin(tx *core.Tx, generation uint64, g *progress, position event.Position) error {
	if g.pin != 0 && g.pin <= position {
		return nil
	}
	lower, err := pin(tx, position, generationPin(generation))
	if lower == 0 || err != nil {
		return err
	}
	if g.pin != 0 {
		tx.Unpin(g.pin, generationPin(generation))
	}
	g.pin = lower
	return nil
}

// oldestNeeded returns a position below which a subscription needs no event. This is the oldest pending event or, if
// none is pending, the first position beyond the cursor. The result is lower if the search stops at maxPinSteps. Events
// that retention has deleted do not count.
func oldestNeeded(tx *core.Tx, generation uint64, g *progress) (event.Position, error) {
	first := tx.First()
	// Skip the events that are known to be finished, which lie between g.trimmed and g.pin. Below g.trimmed, only
	// pending events still have rows.
	begin := max(g.trimmed, g.pin, first)
	it := scanEvents(tx, generation, first, begin)
	if it.Next() && it.position < g.trimmed {
		defer it.Close()
		return it.position, nil
	}
	err := it.Err()
	it.Close()
	if err != nil {
		return 0, err
	}
	it = scanEvents(tx, generation, begin, noEnd)
	defer it.Close()
	for range maxPinSteps {
		if !it.Next() {
			return max(g.cursor+1, first), it.Err()
		}
		if !it.done {
			return it.position, nil
		}
		begin = it.position + 1
	}
	return begin, nil
}

// anyPending reports whether a subscription has a pending event.
func anyPending(tx *core.Tx, generation uint64) (bool, error) {
	it := scanEvents(tx, generation, 0, noEnd)
	defer it.Close()
	for it.Next() {
		if !it.done {
			return true, nil
		}
	}
	return false, it.Err()
}
