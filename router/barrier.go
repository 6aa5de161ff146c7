package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// A barrier is a row that holds back the later events of a dead letter's ordering key. Only subscriptions with the
// setting on_dead=hold have barriers. The stored layout is:
//
//	BE8 hash of the key
//
// A seek removes all barriers of the subscription, together with all pending events. Redriving or dismissing a dead
// letter also deletes its barrier.

// putBarrier stores a barrier, which makes later events with the same ordering key wait behind a new dead letter. It
// returns the hash of that key, or 0 if the event needs no barrier.
func (c *pendingUpdate) putBarrier(config *event.Subscription) uint64 {
	key := c.pending.key
	if key == 0 || config.OnDead != event.OnDeadHold {
		return 0
	}
	c.tx.Put(eventKey(kindBarrier, c.generation, c.position), binary.BigEndian.AppendUint64(nil, key))
	return key
}

// takeBarrier deletes the row by which the dead letter at a position blocks its ordering key. It returns the hash of
// that key, or 0 if there is no such row.
func takeBarrier(tx *core.Tx, generation uint64, position event.Position) (uint64, error) {
	row, err := tx.Get(eventKey(kindBarrier, generation, position))
	if row == nil || err != nil {
		return 0, err
	}
	key, err := parseBarrier(row)
	tx.Delete(eventKey(kindBarrier, generation, position))
	return key, err
}

func parseBarrier(row []byte) (uint64, error) {
	r := wire.ReadRow(row)
	key := r.BE8()
	return key, r.Done(errRow, "barrier")
}

// anyBarrier reports whether any dead letter of the subscription blocks its ordering key.
func anyBarrier(tx *core.Tx, generation uint64) (bool, error) {
	it := tx.Scan(eventKey(kindBarrier, generation, 0), eventsEnd(kindBarrier, generation), false)
	defer it.Close()
	return it.Next(), it.Err()
}
