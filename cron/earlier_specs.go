package cron

import (
	"github.com/edri-io/edri/core"

	"github.com/edri-io/edri/internal/format/wire"
)

// maxEarlier is how many changes of a schedule may follow each other while a time that had
// come before the first of them waits.
const maxEarlier = 100

// earlier is the spec that a schedule had up to a change, or that it was paused until then.
// It is kept while times that had come before the change are not dealt with: their jitter is
// not over, or the leader has not told them yet. Its row stands under the schedule's
// incarnation and the time of the change: version | paused | spec.
type earlier struct {
	until  int64 // the change, included
	paused bool
	wire   []byte
	spec   Spec
}

func (e *earlier) append(dst []byte) []byte {
	return append(append(dst, rowVersion, byte(flag(e.paused))), e.wire...)
}

// parseEarlier reads a row, which the spec aliases.
func parseEarlier(key, row []byte) (e earlier, err error) {
	r := wire.ReadRow(row)
	r.Version(rowVersion)
	e = earlier{until: int64(second(key)), paused: r.Byte() != 0}
	e.wire = r.Rest()
	if err := r.Done(errRow, "earlier spec"); err != nil {
		return e, err
	}
	e.spec, err = storedSpec(e.wire)
	return e, err
}

// earlierOf returns the earlier specs of a schedule, the oldest first.
func earlierOf(tx *core.Tx, s *schedule) ([]earlier, error) {
	if !s.changed {
		return nil, nil
	}
	keys, err := keysOf(tx, numberKey(kindEarlier, s.incarnation), numberKey(kindEarlier, s.incarnation+1), maxEarlier)
	if err != nil {
		return nil, err
	}
	list := make([]earlier, len(keys))
	for i, key := range keys {
		row, err := tx.Get(key)
		if err != nil {
			return nil, err
		}
		if list[i], err = parseEarlier(key, append([]byte(nil), row...)); err != nil {
			return nil, err
		}
	}
	return list, nil
}

// keepTimes keeps, before a change of a schedule, the spec by which it fires for the times
// that have come. Apply does not know these times: they follow from expressions and zones,
// and the leader tells them.
func (s *schedule) keepTimes(tx *core.Tx) error {
	now := tx.Now()
	came := s.next != 0 && s.next <= now || s.next == 0 && s.through < now && !s.paused
	if s.ended || !s.changed && !came {
		return nil
	}
	list, err := earlierOf(tx, s)
	if err != nil {
		return err
	}
	if len(list) == maxEarlier {
		if err := s.tellDropped(tx); err != nil {
			return err
		}
		s.forgetEarlier(tx, list, now)
		return nil
	}
	e := earlier{until: now, paused: s.paused, wire: s.definition.spec}
	if n := len(list); n > 0 && list[n-1].until >= now {
		return nil // two changes at one time, between which there is none
	}
	s.changed = true
	tx.Put(pairKey(kindEarlier, s.incarnation, uint64(now)), e.append(nil))
	return nil
}

// forgetEarlier removes the specs whose times up to one are dealt with.
func (s *schedule) forgetEarlier(tx *core.Tx, list []earlier, through int64) {
	s.changed = false
	for i := range list {
		if list[i].until <= through {
			tx.Delete(pairKey(kindEarlier, s.incarnation, uint64(list[i].until)))
		} else {
			s.changed = true
		}
	}
}

// tellDropped tells of the time that has come and is given up. There may be others after it,
// which apply does not know.
func (s *schedule) tellDropped(tx *core.Tx) error {
	if s.ended || s.next == 0 || s.next > tx.Now() {
		return nil
	}
	s.Missed++
	return tellMissed(tx, s, missed{from: s.next, to: s.next, count: 1, more: true})
}

// tellRemoved tells of the unfinished work of a schedule that is removed: a time that has
// come, fires that wait for the end of another, and backfills.
func (s *schedule) tellRemoved(tx *core.Tx) error {
	if err := s.tellDropped(tx); err != nil {
		return err
	}
	if err := dropBuffered(tx, s, reasonRemoved); err != nil {
		return err
	}
	open, err := openBackfills(tx, s)
	if err != nil {
		return err
	}
	for _, b := range open {
		if err := tellUnfinished(tx, s, b, reasonRemoved); err != nil {
			return err
		}
	}
	s.noteCounters(tx)
	return nil
}

// at returns the earlier spec by which a schedule fires for a time, nil: it is the present one.
func at(list []earlier, nominal int64) *earlier {
	for i := range list {
		if nominal <= list[i].until {
			return &list[i]
		}
	}
	return nil
}

// wasPaused reports whether a schedule was, or is, paused at one of the times.
func (s *schedule) wasPaused(list []earlier, times []int64) bool {
	for _, nominal := range times {
		if e := at(list, nominal); e != nil && e.paused || e == nil && s.paused {
			return true
		}
	}
	return false
}

// viewEarlier is earlierOf for the leader.
func viewEarlier(v *core.View, incarnation uint64) ([]earlier, error) {
	it := v.Scan(machineName, numberKey(kindEarlier, incarnation), numberKey(kindEarlier, incarnation+1), false)
	defer it.Close()
	var list []earlier
	for it.Next() {
		e, err := parseEarlier(it.Key(), append([]byte(nil), it.Value()...))
		if err != nil {
			return nil, err
		}
		list = append(list, e)
	}
	return list, it.Err()
}
