package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// A barrier is a row that holds back the later events of a dead letter's ordering key. Only subscriptions with
// on_dead set to hold have barriers. The layout is:
//
//	BE8 hash of the key
//
// A barrier belongs to the generation in which the event became a dead letter. So a seek removes it, together with
// all pending events. Redrive and dismiss also delete it.

// putBarrier stores a barrier for a new dead letter, and returns the hash of its ordering key. It returns 0 if the
// event needs no barrier.
func (c *pendingUpdate) putBarrier(config *event.Subscription) uint64 {
	key := c.pending.key
	if key == 0 || config.OnDead != event.OnDeadHold {
		return 0
	}
	c.tx.Put(eventKey(kindBarrier, c.generation, c.position), binary.BigEndian.AppendUint64(nil, key))
	return key
}

// takeBarrier deletes the barrier at a position and returns the hash of its key, 0 if there is
// none.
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

// anyBarrier reports whether a generation has a barrier.
func anyBarrier(tx *core.Tx, generation uint64) (bool, error) {
	it := tx.Scan(eventKey(kindBarrier, generation, 0), eventsEnd(kindBarrier, generation), false)
	defer it.Close()
	return it.Next(), it.Err()
}
