package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/timers"
)

// A garbage row marks other rows for deletion in the background. Its key holds a number, and these flags say which rows
// under that number are obsolete.
//
// With garbagePending, they are the delivery states of that generation (a subscription's progress between two seeks).
// With garbageDead, they are the dead letters of the subscription with that id. Both flags can be set, because a
// subscription's id equals its first generation.
const (
	garbagePending = 1 << iota
	garbageDead
)

// maxSweep is how many obsolete rows one sweep operation deletes.
const maxSweep = 1000

// discard marks a subscription's event rows or dead letters as obsolete, so that the leader deletes them in batches.
func discard(tx *core.Tx, number uint64, what byte) error {
	key := numberKey(kindGarbage, number)
	row, err := tx.Get(key)
	if err != nil {
		return err
	}
	if len(row) == 1 {
		what |= row[0]
	}
	tx.Put(key, []byte{what})
	return nil
}

// sweep deletes one batch of the rows that a seek or a deleted subscription has left behind. After the last batch, it
// also deletes the row that marked them as obsolete.
func (m *deliveryMachine) sweep(tx *core.Tx, o sweepOp) ([]byte, error) {
	key := numberKey(kindGarbage, o.number)
	row, err := tx.Get(key)
	if len(row) != 1 || err != nil {
		return nil, err
	}
	what, left := row[0], min(o.limit, maxSweep)
	if what&garbagePending != 0 {
		left, err = m.sweepEvents(tx, o.number, left)
	}
	if err == nil && what&garbagePending != 0 {
		left, err = sweepRows(tx, kindBarrier, o.number, left, func(_, _ []byte) error { return nil })
	}
	if err == nil && what&garbagePending != 0 {
		left, err = sweepRows(tx, kindRecipe, o.number, left, func(_, _ []byte) error { return nil })
	}
	if err == nil && what&garbageDead != 0 {
		left, err = sweepRows(tx, kindDead, o.number, left, func(key, _ []byte) error {
			tx.Unpin(positionOf(key), deadPin(o.number))
			return nil
		})
	}
	if err != nil || left <= 0 {
		return nil, err
	}
	tx.Delete(key)
	return nil, nil
}

// sweepRows deletes rows whose keys begin with the given kind and number, up to the limit. It returns the unused part
// of the limit. If that is 0 or less, rows may remain.
func sweepRows(tx *core.Tx, kind byte, number uint64, limit int, each func(key, row []byte) error) (left int, err error) {
	it := tx.Scan(eventKey(kind, number, 0), eventsEnd(kind, number), false)
	defer it.Close()
	for ; limit > 0 && it.Next(); limit-- {
		if err := each(it.Key(), it.Value()); err != nil {
			return 0, err
		}
		tx.Delete(it.Key())
	}
	return limit, it.Err()
}

// sweepPending cancels the timer of an event that waits for a retry.
func (m *deliveryMachine) sweepPending(tx *core.Tx, row []byte) error {
	p, err := parsePending(row)
	if err == nil && p.due != 0 {
		m.timers.Cancel(tx, timers.Timer{Due: p.due, Number: p.timer})
	}
	return err
}
