package rows

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// The router stores the delivery state of each pending or finished event in one of two ways. A newly matched event goes
// into a block, which is one row for several consecutive positions. Only this file and events_scan.go need to know how
// an event is stored.
//
// When an attempt fails, the event leaves its block for good, and gets a row of its own. Below the feature level
// feature.EventBlocks there are no blocks.

// GetPending reads the delivery state of a pending or finished event. It returns false if no state is stored.
func GetPending(tx *core.Tx, generation uint64, position event.Position) (Pending, bool, error) {
	var b block
	if err := b.load(tx, generation, position); err != nil {
		return Pending{}, false, err
	}
	if p, ok := b.get(position); ok {
		return p, true, nil
	}
	return ownRow(tx.Get(EventKey(KindPending, generation, position)))
}

// ViewPending is like GetPending, but reads from a read-only view instead of a transaction.
func ViewPending(v *core.View, generation uint64, position event.Position) (Pending, bool, error) {
	var b block
	row, err := v.Get(Table, EventKey(KindBlock, generation, BlockOf(position)))
	if err == nil {
		err = b.parse(BlockOf(position), row)
	}
	if err != nil {
		return Pending{}, false, err
	}
	if p, ok := b.get(position); ok {
		return p, true, nil
	}
	return ownRow(v.Get(Table, EventKey(KindPending, generation, position)))
}

// ownRow decodes a row that holds the delivery state of a single event. It takes the results of a Get call.
func ownRow(row []byte, err error) (Pending, bool, error) {
	if row == nil || err != nil {
		return Pending{}, false, err
	}
	p, err := ParsePending(row)
	return p, err == nil, err
}

// PutPending stores the delivery state of an event, and replaces any earlier state.
func PutPending(tx *core.Tx, generation uint64, position event.Position, p *Pending) error {
	var b block
	if err := b.load(tx, generation, position); err != nil {
		return err
	}
	if b.remove(position) {
		if p.fitsBlock() {
			b.set(position, p)
			b.store(tx, generation)
			return nil
		}
		b.store(tx, generation)
	}
	putOwnRow(tx, generation, position, p)
	return nil
}

func putOwnRow(tx *core.Tx, generation uint64, position event.Position, p *Pending) {
	tx.Put(EventKey(KindPending, generation, position), p.Append(make([]byte, 0, 24)))
}

// Matched is an event that a subscription has newly selected, with the hash of its ordering key.
type Matched struct {
	Position event.Position
	Key      uint64
}

// AddPending stores newly matched events as pending. They must be beyond the cursor, and in ascending order.
func AddPending(tx *core.Tx, generation uint64, cursor event.Position, list []Matched) error {
	if tx.Feature() < feature.EventBlocks {
		for _, e := range list {
			putOwnRow(tx, generation, e.Position, &Pending{Key: e.Key})
		}
		return nil
	}
	for len(list) > 0 {
		b := block{first: BlockOf(list[0].Position)}
		// A block is one row for several consecutive positions. If they are all beyond the cursor, the row does not
		// exist yet.
		if b.first <= cursor {
			if err := b.load(tx, generation, b.first); err != nil {
				return err
			}
		}
		for ; len(list) > 0 && BlockOf(list[0].Position) == b.first; list = list[1:] {
			b.set(list[0].Position, &Pending{Key: list[0].Key})
		}
		b.store(tx, generation)
	}
	return nil
}

// DeletePending deletes the delivery state of events. The positions must be in ascending order.
func DeletePending(tx *core.Tx, generation uint64, positions ...event.Position) error {
	for len(positions) > 0 {
		var b block
		if err := b.load(tx, generation, positions[0]); err != nil {
			return err
		}
		had := b.has
		for ; len(positions) > 0 && BlockOf(positions[0]) == b.first; positions = positions[1:] {
			if !b.remove(positions[0]) {
				tx.Delete(EventKey(KindPending, generation, positions[0]))
			}
		}
		if b.has != had {
			b.store(tx, generation)
		}
	}
	return nil
}
