package router

import (
	"encoding/binary"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxPinSteps is how many rows of events that are done one checkpoint passes on the way
// to the oldest that is pending. The next checkpoint passes the rest.
const maxPinSteps = 1000

func generationPin(generation uint64) []byte {
	return binary.BigEndian.AppendUint64([]byte{kindProgress}, generation)
}

func deadPin(id uint64) []byte { return binary.BigEndian.AppendUint64([]byte{kindDead}, id) }

// requestPin lasts as long as the row, for the responses too: they come after it.
func requestPin() []byte { return []byte{kindRequest} }

// pin pins a position, unless retention has passed it: then nothing can bring the event
// back, and its owner goes on without. It returns the pinned position, 0 for none.
func pin(tx *core.Tx, position event.Position, name []byte) (event.Position, error) {
	if position < tx.First() {
		return 0, nil
	}
	return position, tx.Pin(position, name)
}

// holds says for how long a pin keeps an event from rules of retention. They pass the pin of a generation
// then, and leave it: retention still needs it for events that no rule ends. The leader ends the
// other pins (lead_held.go).
func holds(v *core.View, p core.Pin) (age time.Duration, bytes uint64, err error) {
	if len(p.Name) != 9 || p.Name[0] != kindProgress {
		return 0, 0, nil
	}
	s, _, err := subscriptionOfPin(v, p)
	return s.Config.MaxHoldAge, uint64(s.Config.MaxHoldBytes), err
}

// movePin moves the pin of a generation from g.pin to the oldest event that it still needs.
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

// lowerPin moves the pin of a generation down to a position, unless it is below already.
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

// oldestNeeded returns a position below which a generation needs no event: that of the
// oldest that is pending, else of the first beyond the cursor; or an earlier one if too
// many that are done stand before it. Events that retention has ended are not needed any
// more.
func oldestNeeded(tx *core.Tx, generation uint64, g *progress) (event.Position, error) {
	first := tx.First()
	// Rows below trimmed are all pending, those from there to the pin all done.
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

// anyPending reports whether an event of a generation is pending.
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
