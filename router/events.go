package router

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

// getPending reads the delivery state of a pending or finished event. It returns false if no state is stored.
func getPending(tx *core.Tx, generation uint64, position event.Position) (pending, bool, error) {
	var b block
	if err := b.load(tx, generation, position); err != nil {
		return pending{}, false, err
	}
	if p, ok := b.get(position); ok {
		return p, true, nil
	}
	return ownRow(tx.Get(eventKey(kindPending, generation, position)))
}

// viewPending is like getPending, but reads from a read-only view instead of a transaction.
func viewPending(v *core.View, generation uint64, position event.Position) (pending, bool, error) {
	var b block
	row, err := v.Get(machineName, eventKey(kindBlock, generation, blockOf(position)))
	if err == nil {
		err = b.parse(blockOf(position), row)
	}
	if err != nil {
		return pending{}, false, err
	}
	if p, ok := b.get(position); ok {
		return p, true, nil
	}
	return ownRow(v.Get(machineName, eventKey(kindPending, generation, position)))
}

// ownRow decodes a row that holds the delivery state of a single event. It takes the results of a Get call.
func ownRow(row []byte, err error) (pending, bool, error) {
	if row == nil || err != nil {
		return pending{}, false, err
	}
	p, err := parsePending(row)
	return p, err == nil, err
}

// putPending stores the delivery state of an event, and replaces any earlier state.
func putPending(tx *core.Tx, generation uint64, position event.Position, p *pending) error {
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

func putOwnRow(tx *core.Tx, generation uint64, position event.Position, p *pending) {
	tx.Put(eventKey(kindPending, generation, position), p.append(make([]byte, 0, 24)))
}

// matched is an event that a subscription has newly selected, with the hash of its ordering key.
type matched struct {
	position event.Position
	key      uint64
}

// addPending stores newly matched events as pending. They must be beyond the cursor, and in ascending order.
func addPending(tx *core.Tx, generation uint64, cursor event.Position, list []matched) error {
	if tx.Feature() < feature.EventBlocks {
		for _, e := range list {
			putOwnRow(tx, generation, e.position, &pending{key: e.key})
		}
		return nil
	}
	for len(list) > 0 {
		b := block{first: blockOf(list[0].position)}
		// A block is one row for several consecutive positions. If they are all beyond the cursor, the row does not
		// exist yet.
		if b.first <= cursor {
			if err := b.load(tx, generation, b.first); err != nil {
				return err
			}
		}
		for ; len(list) > 0 && blockOf(list[0].position) == b.first; list = list[1:] {
			b.set(list[0].position, &pending{key: list[0].key})
		}
		b.store(tx, generation)
	}
	return nil
}

// deletePending deletes the delivery state of events. The positions must be in ascending order.
func deletePending(tx *core.Tx, generation uint64, positions ...event.Position) error {
	for len(positions) > 0 {
		var b block
		if err := b.load(tx, generation, positions[0]); err != nil {
			return err
		}
		had := b.has
		for ; len(positions) > 0 && blockOf(positions[0]) == b.first; positions = positions[1:] {
			if !b.remove(positions[0]) {
				tx.Delete(eventKey(kindPending, generation, positions[0]))
			}
		}
		if b.has != had {
			b.store(tx, generation)
		}
	}
	return nil
}

// sweepEvents deletes the event rows that a seek or a deleted subscription has left behind. It deletes no more rows
// than the limit allows, and returns the unused part of the limit.
func (m *deliveryMachine) sweepEvents(tx *core.Tx, generation uint64, limit int) (left int, err error) {
	left, err = sweepRows(tx, kindPending, generation, limit, func(_, row []byte) error { return m.sweepPending(tx, row) })
	if err != nil {
		return 0, err
	}
	return sweepRows(tx, kindBlock, generation, left, func(_, _ []byte) error { return nil })
}
