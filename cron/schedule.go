package cron

import (
	"bytes"
	"encoding/binary"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxSchedules is how many schedules there may be.
const maxSchedules = 1_000_000

// create executes create_schedule.
func (m *Machine) create(tx *core.Tx, o createOp) ([]byte, error) {
	row, err := tx.Get(nameKey(o.name))
	if err != nil {
		return nil, err
	}
	if row != nil {
		return nil, event.Errorf(event.CodeExists, "schedule %q exists", o.name)
	}
	spec, err := storedSpec(o.spec)
	if err != nil {
		return nil, err
	}
	if err := inTime(tx, &spec, &Spec{}); err != nil {
		return nil, err
	}
	if err := count(tx, +1); err != nil {
		return nil, err
	}
	now := max(tx.Now(), 0)
	s := schedule{
		definition: definition{actor: []byte(tx.Principal()), incarnation: tx.Incarnation(), created: now, spec: o.spec},
		state:      state{revision: 1, through: now, left: spec.limit, paused: o.paused, note: o.note, name: o.name},
		spec:       spec,
	}
	s.putDefinition(tx)
	if err := s.putMaker(tx, tx.Granted()); err != nil {
		return nil, err
	}
	s.put(tx)
	tx.Note(noteSchedule{string(o.name)})
	return changed(&s), tx.AuditAct(act("created", o.name))
}

// inTime refuses a spec whose times have passed, unless it had them before.
func inTime(tx *core.Tx, s, before *Spec) error {
	if tx.Feature() < feature.KeepPassedTimes {
		before = &Spec{}
	}
	switch {
	case s.at != before.at && s.at != 0 && s.at <= tx.Now():
		return invalid("at: has passed")
	case s.end != before.end && s.end != 0 && s.end <= tx.Now():
		return invalid("end: has passed")
	}
	return nil
}

// update executes update_schedule.
func (m *Machine) update(tx *core.Tx, o updateOp) ([]byte, error) {
	s, err := byName(tx, o.name)
	if err != nil {
		return nil, err
	}
	spec, err := storedSpec(o.spec)
	if err != nil {
		return nil, err
	}
	if o.revision != 0 && o.revision != s.revision {
		e := event.Errorf(event.CodeRevisionConflict, "schedule %q is at revision %d, expected %d", o.name, s.revision, o.revision)
		e.Stream, e.Expected, e.Actual = streamPrefix+string(o.name), event.Expected(o.revision), event.Revision(s.revision)
		return nil, e
	}
	if bytes.Equal(s.definition.spec, o.spec) {
		return changed(s), nil
	}
	if err := inTime(tx, &spec, &s.spec); err != nil {
		return nil, err
	}
	if err := m.finish(tx, s); err != nil {
		return nil, err
	}
	if s.spec.limit != spec.limit {
		s.left, s.restored = spec.limit, false
	}
	// Where its fires have been used up they stay so, until there are others.
	s.ended = s.ended && s.spec.limit != 0 && s.spec.limit == spec.limit && s.left == 0
	if o.limitInAll && spec.limit != 0 && spec.limit != s.spec.limit {
		s.left -= min(s.left, s.Fired+s.buffered)
		s.ended = s.left == 0
	}
	s.definition.spec, s.spec, s.actor = o.spec, spec, []byte(tx.Principal())
	s.putDefinition(tx)
	s.restart(tx)
	if err := tx.AuditAct(act("changed", o.name)); err != nil {
		return nil, err
	}
	return changed(s), s.putMaker(tx, tx.Granted())
}

// restart begins the schedule's times anew, with those after now; before them come those
// that keepTimes has kept.
func (s *schedule) restart(tx *core.Tx) {
	s.revision++
	s.unanswered = false
	if !s.changed {
		s.through = max(s.through, tx.Now())
		s.next, s.due = 0, 0
	}
	s.put(tx)
	tx.Note(noteSchedule{string(s.name)})
}

// finish sees to the times that have come, before a change of the schedule.
func (m *Machine) finish(tx *core.Tx, s *schedule) error {
	if tx.Feature() >= feature.KeepDueTimes {
		return s.keepTimes(tx)
	}
	return m.fireDue(tx, s)
}

// fireDue fires a schedule for the time that the leader is about to fire it for. That is all
// that a change saw to at feature level 1: other times were lost.
func (m *Machine) fireDue(tx *core.Tx, s *schedule) error {
	if s.paused || s.ended || s.next == 0 || s.due > tx.Now() {
		return nil
	}
	s.through = s.next
	err := m.fireScheduled(tx, s, s.next)
	s.put(tx) // the fire counts for this action, before the change
	return err
}

// delete executes delete_schedule.
func (m *Machine) delete(tx *core.Tx, name []byte) ([]byte, error) {
	s, err := byName(tx, name)
	if err != nil {
		return nil, err
	}
	if tx.Feature() >= feature.KeepDueTimes {
		if err := s.tellRemoved(tx); err != nil {
			return nil, err
		}
	}
	tx.Delete(nameKey(name))
	tx.Delete(numberKey(kindState, s.incarnation))
	if err := s.putMaker(tx, nil); err != nil {
		return nil, err
	}
	for _, kind := range [...]byte{kindBuffered, kindBackfill, kindEarlier} {
		if err := deleteAll(tx, numberKey(kind, s.incarnation), numberKey(kind, s.incarnation+1)); err != nil {
			return nil, err
		}
	}
	tx.Note(noteSchedule{string(name)})
	return nil, count(tx, -1)
}

// deleteAll deletes the rows of [lo, hi), of which there are few.
func deleteAll(tx *core.Tx, lo, hi []byte) error {
	keys, err := keysOf(tx, lo, hi, maxBuffered)
	for _, key := range keys {
		tx.Delete(key)
	}
	return err
}

// keysOf returns the first keys of [lo, hi).
func keysOf(tx *core.Tx, lo, hi []byte, limit int) ([][]byte, error) {
	it := tx.Scan(lo, hi, false)
	defer it.Close()
	var keys [][]byte
	for len(keys) < limit && it.Next() {
		keys = append(keys, bytes.Clone(it.Key()))
	}
	return keys, it.Err()
}

// pause executes pause_schedule.
func (m *Machine) pause(tx *core.Tx, o pauseOp) ([]byte, error) {
	s, err := byName(tx, o.name)
	if err != nil {
		return nil, err
	}
	was := s.paused
	if was == o.paused && bytes.Equal(s.note, o.note) {
		return changed(s), nil
	}
	if err := m.finish(tx, s); err != nil {
		return nil, err
	}
	s.paused, s.note, s.pausedBy = o.paused, o.note, ""
	if o.paused {
		s.pausedBy = tx.Actor()
	}
	if was == o.paused {
		s.put(tx)
	} else {
		s.restart(tx)
	}
	return changed(s), nil
}

// trigger executes trigger_schedule.
func (m *Machine) trigger(tx *core.Tx, name []byte) ([]byte, error) {
	s, err := byName(tx, name)
	if err != nil {
		return nil, err
	}
	batch := tx.Incarnation()
	key, err := batchKey(tx, batch)
	if err != nil {
		return nil, err
	}
	done, err := m.fire(tx, s, fire{incarnation: s.incarnation, kind: kindTrigger, batch: batch, key: key, nominal: max(tx.Now(), 0)})
	if err != nil {
		return nil, err
	}
	s.put(tx)
	return done.result(), nil
}

// count changes the number of schedules, up to maxSchedules.
func count(tx *core.Tx, by int) error {
	row, err := tx.Get(countKey)
	if err != nil {
		return err
	}
	n, err := parseCount(row)
	if err != nil {
		return err
	}
	n += uint64(by)
	if n > maxSchedules {
		return event.Errorf(event.CodeQuotaExceeded, "there are %d schedules, as many as may be", maxSchedules)
	}
	tx.Put(countKey, binary.AppendUvarint(nil, n))
	return nil
}

// parseCount reads the row of the number of schedules, of which there may be none.
func parseCount(row []byte) (uint64, error) {
	if row == nil {
		return 0, nil
	}
	r := wire.ReadRow(row)
	n := r.Uvarint()
	return n, r.Done(errRow, "number of schedules")
}

// changed is an edri.v1.OpResult with schedule_changed.
func changed(s *schedule) []byte {
	body := wire.AppendUint(nil, 1, s.incarnation)
	return wire.AppendMessage(nil, 30, wire.AppendUint(body, 2, s.revision))
}
