package rows

import (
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

// TakeBarrier deletes the row by which the dead letter at a position blocks its ordering key. It returns the hash of
// that key, or 0 if there is no such row.
func TakeBarrier(tx *core.Tx, generation uint64, position event.Position) (uint64, error) {
	row, err := tx.Get(EventKey(KindBarrier, generation, position))
	if row == nil || err != nil {
		return 0, err
	}
	key, err := ParseBarrier(row)
	tx.Delete(EventKey(KindBarrier, generation, position))
	return key, err
}

// ParseBarrier decodes the row of a barrier.
func ParseBarrier(row []byte) (uint64, error) {
	r := wire.ReadRow(row)
	key := r.BE8()
	return key, r.Done(ErrCorrupt, "barrier")
}

// AnyBarrier reports whether any dead letter of the subscription blocks its ordering key.
func AnyBarrier(tx *core.Tx, generation uint64) (bool, error) {
	it := tx.Scan(EventKey(KindBarrier, generation, 0), EventsEnd(KindBarrier, generation), false)
	defer it.Close()
	return it.Next(), it.Err()
}
