package deliveries

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/core/timers"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// Sweep deletes one batch of the rows that a seek or a deleted subscription has left behind. After the last batch, it
// also deletes the row that marked them as obsolete.
func (m *Machine) Sweep(tx *core.Tx, o routerop.Sweep) ([]byte, error) {
	key := rows.NumberKey(rows.KindGarbage, o.Number)
	row, err := tx.Get(key)
	if len(row) != 1 || err != nil {
		return nil, err
	}
	what, left := row[0], min(o.Limit, routerop.MaxSweep)
	if what&rows.GarbagePending != 0 {
		left, err = m.sweepEvents(tx, o.Number, left)
	}
	if err == nil && what&rows.GarbagePending != 0 {
		left, err = sweepRows(tx, rows.KindBarrier, o.Number, left, func(_, _ []byte) error { return nil })
	}
	if err == nil && what&rows.GarbagePending != 0 {
		left, err = sweepRows(tx, rows.KindRecipe, o.Number, left, func(_, _ []byte) error { return nil })
	}
	if err == nil && what&rows.GarbageDead != 0 {
		left, err = sweepRows(tx, rows.KindDead, o.Number, left, func(key, _ []byte) error {
			tx.Unpin(rows.PositionOf(key), rows.DeadPin(o.Number))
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
	it := tx.Scan(rows.EventKey(kind, number, 0), rows.EventsEnd(kind, number), false)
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
func (m *Machine) sweepPending(tx *core.Tx, row []byte) error {
	p, err := rows.ParsePending(row)
	if err == nil && p.Due != 0 {
		m.timers.Cancel(tx, timers.Timer{Due: p.Due, Number: p.Timer})
	}
	return err
}

// sweepEvents deletes the event rows that a seek or a deleted subscription has left behind. It deletes no more rows
// than the limit allows, and returns the unused part of the limit.
func (m *Machine) sweepEvents(tx *core.Tx, generation uint64, limit int) (left int, err error) {
	left, err = sweepRows(tx, rows.KindPending, generation, limit, func(_, row []byte) error { return m.sweepPending(tx, row) })
	if err != nil {
		return 0, err
	}
	return sweepRows(tx, rows.KindBlock, generation, left, func(_, _ []byte) error { return nil })
}
