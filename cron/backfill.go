package cron

import (
	"cmp"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxBackfills is how many backfills of a schedule may be under way.
const maxBackfills = 10

// backfillVersion is that of a row which says more than cursor and to.
const backfillVersion = 2

// backfillRow is the row of a backfill that is under way, under the schedule's
// incarnation and its batch: version | BE8 cursor | BE8 to | in version 2: overlap, waits | key, if it has one.
// Times up to the cursor are done.
type backfillRow struct {
	cursor, to int64
	overlap    overlap // that of the schedule, if it is not set
	waits      bool    // for the end of a fire's run
	key        ids.Hash
}

func (b backfillRow) append(dst []byte) []byte {
	version := byte(rowVersion)
	if b.overlap != overlapUnset || b.waits {
		version = backfillVersion
	}
	dst = binary.BigEndian.AppendUint64(append(dst, version), uint64(b.cursor))
	dst = binary.BigEndian.AppendUint64(dst, uint64(b.to))
	if version == backfillVersion {
		dst = append(dst, byte(b.overlap), byte(flag(b.waits)))
	}
	return appendKey(dst, b.key)
}

func parseBackfill(row []byte) (backfillRow, error) {
	r := wire.ReadRow(row)
	version := r.Byte()
	b := backfillRow{cursor: int64(r.BE8()), to: int64(r.BE8())}
	switch version {
	case rowVersion:
	case backfillVersion:
		policy, waits := r.Byte(), r.Byte()
		if waits > 1 {
			r.Fail()
		}
		b.overlap, b.waits = overlap(policy), waits == 1
	default:
		r.Fail()
	}
	b.key = readKey(&r)
	return b, r.Done(errRow, "backfill")
}

// backfill executes backfill_schedule: the leader goes on with it.
func (m *Machine) backfill(tx *core.Tx, o backfillOp) ([]byte, error) {
	s, err := byName(tx, o.name)
	if err != nil {
		return nil, err
	}
	if o.to > tx.Now() {
		return nil, invalid("to: has not passed")
	}
	open, err := openBackfills(tx, s)
	if err != nil {
		return nil, err
	}
	if len(open) == maxBackfills {
		return nil, event.Errorf(event.CodeQuotaExceeded, "%d backfills of schedule %q are under way, as many as may be", maxBackfills, o.name)
	}
	batch := tx.Incarnation()
	key, err := batchKey(tx, batch)
	if err != nil {
		return nil, err
	}
	tx.Put(pairKey(kindBackfill, s.incarnation, batch), backfillRow{cursor: o.from - 1, to: o.to, overlap: o.overlap, key: key}.append(nil))
	tx.Note(noteSchedule{string(o.name)})
	return wire.AppendMessage(nil, 32, wire.AppendUint(nil, 1, batch)), nil
}

// openBackfill is a backfill that is under way.
type openBackfill struct {
	batch uint64
	backfillRow
}

// openBackfills returns those of a schedule, the oldest first.
func openBackfills(tx *core.Tx, s *schedule) ([]openBackfill, error) {
	keys, err := keysOf(tx, numberKey(kindBackfill, s.incarnation), numberKey(kindBackfill, s.incarnation+1), maxBackfills)
	if err != nil {
		return nil, err
	}
	list := make([]openBackfill, len(keys))
	for i, key := range keys {
		row, err := tx.Get(key)
		if err != nil {
			return nil, err
		}
		list[i].batch = second(key)
		if list[i].backfillRow, err = parseBackfill(row); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// stopBackfill executes stop_backfill. An event tells which times are left out.
func (m *Machine) stopBackfill(tx *core.Tx, o stopOp) ([]byte, error) {
	s, err := byName(tx, o.name)
	if err != nil {
		return nil, err
	}
	open, err := openBackfills(tx, s)
	if err != nil {
		return nil, err
	}
	for _, b := range open {
		if b.batch != o.batch {
			continue
		}
		tx.Delete(pairKey(kindBackfill, s.incarnation, b.batch))
		tx.Note(noteBackfilled{incarnation: s.incarnation, batch: b.batch, cursor: b.cursor, ended: true})
		return changed(s), tellUnfinished(tx, s, b, reasonStopped)
	}
	return nil, event.Errorf(event.CodeNotFound, "schedule %q has no backfill %d under way", o.name, o.batch)
}

// advanceBackfill fires a schedule for some of the times of a backfill.
func (m *Machine) advanceBackfill(tx *core.Tx, s *schedule, a *advance) error {
	key := pairKey(kindBackfill, a.incarnation, a.batch)
	row, err := tx.Get(key)
	if row == nil || err != nil {
		return err
	}
	b, err := parseBackfill(row)
	if err != nil {
		return err
	}
	if b.cursor != a.from || s.revision != a.revision || a.through < a.from {
		return nil
	}
	last := b.cursor
	for _, nominal := range a.fires {
		if nominal <= last || nominal > b.to {
			return nil
		}
		last = nominal
	}
	made, err := m.makeUp(tx, s, &b, a)
	if err != nil {
		return err
	}
	s.put(tx)
	ended := a.ended && made == len(a.fires)
	switch {
	case made == len(a.fires):
		b.cursor = max(a.through, last)
	case made > 0:
		b.cursor = a.fires[made-1]
	}
	if ended {
		tx.Delete(key)
	} else {
		tx.Put(key, b.append(nil))
	}
	tx.Note(noteBackfilled{incarnation: s.incarnation, batch: a.batch, cursor: b.cursor, waits: b.waits, ended: ended})
	return nil
}

// makeUp fires for the times of an advance, until one has to wait for the end of another,
// and returns for how many it did.
func (m *Machine) makeUp(tx *core.Tx, s *schedule, b *backfillRow, a *advance) (made int, err error) {
	for ; ; made++ {
		if tx.Feature() >= feature.BackfillOverlap {
			b.waits, err = b.mustWait(tx, s, a.batch)
		}
		if err != nil || b.waits || made == len(a.fires) {
			return made, err
		}
		f := fire{incarnation: s.incarnation, kind: kindBackfilled, batch: a.batch, key: b.key, nominal: a.fires[made]}
		if tx.Feature() >= feature.BackfillOverlap {
			_, err = m.act(tx, s, f, a.batch)
		} else {
			_, err = m.fire(tx, s, f) // which left out times, by the schedule's overlap
		}
		if err != nil {
			return made, err
		}
	}
}

// together reports whether the fires of a backfill do not wait for each other.
func (b *backfillRow) together(s *Spec) bool { return cmp.Or(b.overlap, s.overlap) == overlapAllow }

// mustWait reports whether a backfill has to wait for the end of a run: one of its own, or
// any of the schedule if all runs have one id.
func (b *backfillRow) mustWait(tx *core.Tx, s *schedule, batch uint64) (bool, error) {
	if _, lasts := s.spec.action.(lasting); !lasts {
		return false, nil
	}
	if s.spec.exclusive() {
		return occupied(tx, s)
	}
	if b.together(&s.spec) {
		return false, nil
	}
	open, err := keysOf(tx, pairKey(kindMadeUp, s.incarnation, batch), pairKey(kindMadeUp, s.incarnation, batch+1), 1)
	return len(open) > 0, err
}

// wakeBackfills lets the backfills of a schedule that wait for the end of something go on.
func wakeBackfills(tx *core.Tx, s *schedule) error {
	open, err := openBackfills(tx, s)
	if err != nil {
		return err
	}
	for _, b := range open {
		if b.waits {
			b.waits = false
			tx.Put(pairKey(kindBackfill, s.incarnation, b.batch), b.append(nil))
			tx.Note(noteBackfilled{incarnation: s.incarnation, batch: b.batch, cursor: b.cursor})
		}
	}
	return nil
}
