package cron

import (
	"math"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// maxTimersBefore is how many timers one operation fires ahead of its schedules. Apply depends on it, so it must not change.
const maxTimersBefore = 1000

// advanceAll executes an operation of the leader. An advance that is not of the state as
// it is has no effect; the leader reads the rows again and works out another.
func (m *Machine) advanceAll(tx *core.Tx, list []advance) ([]byte, error) {
	timersLeft := maxTimersBefore
	for i := range list {
		a := &list[i]
		if tx.Feature() >= feature.OrderedFires && a.batch == 0 && len(a.fires) > 0 {
			fired, err := m.timers.FireBefore(tx, a.fires[0], timersLeft)
			if err != nil {
				return nil, err
			}
			timersLeft -= fired
		}
		if err := m.advance(tx, a); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

func (m *Machine) advance(tx *core.Tx, a *advance) error {
	s, found, err := load(tx, a.incarnation)
	if err != nil || !found {
		return err
	}
	if a.batch != 0 {
		return m.advanceBackfill(tx, s, a)
	}
	if !s.allows(tx.Now(), a) {
		return nil
	}
	past, err := earlierOf(tx, s)
	if err != nil || s.wasPaused(past, a.fires) {
		return err
	}
	if a.missed.count > 0 {
		s.Missed += a.missed.count
		if s.restored {
			s.left -= min(s.left, a.missed.count)
			s.ended = s.left == 0
		}
		if err := tellMissed(tx, s, a.missed); err != nil {
			return err
		}
	}
	s.restored = s.restored && len(a.fires) == 0 && !s.ended
	skipped := s.Skipped
	for _, nominal := range a.fires {
		if s.ended { // by its limit
			break
		}
		if err := m.fireBy(tx, s, at(past, nominal), nominal); err != nil {
			return err
		}
	}
	if s.Skipped > skipped && s.spec.catchUp == catchUpAll && a.fires[0] < tx.Now()-int64(grace)-s.spec.jitter {
		s.alarm(tx, problemCatchUp, "backfill the skipped times, and set the overlap policy buffer-all")
	}
	s.through, s.next, s.due = a.through, a.next, a.due
	if s.ended = s.ended || a.ended; s.ended {
		s.next, s.due = 0, 0
	}
	if s.ended {
		s.forgetEarlier(tx, past, math.MaxInt64)
	} else {
		s.forgetEarlier(tx, past, s.through)
	}
	s.put(tx)
	tx.Note(noteAdvanced{incarnation: s.incarnation, revision: s.revision, through: s.through, next: s.next, due: s.due, left: s.left})
	return nil
}

// allows reports whether an advance fits the current state, and its fires are due and were
// not made before.
func (s *state) allows(now int64, a *advance) bool {
	if s.paused && !s.changed || s.ended || s.revision != a.revision || s.next != a.from {
		return false
	}
	last := s.through
	if a.missed.count > 0 {
		if a.missed.from <= last || a.missed.to < a.missed.from {
			return false
		}
		last = a.missed.to
	}
	for _, nominal := range a.fires {
		if nominal <= last {
			return false
		}
		last = nominal
	}
	if last > s.through && (s.next == 0 || s.due > now || last > now) {
		return false
	}
	return a.through >= last && (a.next == 0 || a.next > a.through)
}

// fireBy fires a schedule for one of its times by an earlier spec, nil: by the present one.
func (m *Machine) fireBy(tx *core.Tx, s *schedule, e *earlier, nominal int64) error {
	if e == nil {
		return m.fireScheduled(tx, s, nominal)
	}
	s.noteCounters(tx)
	present, left := s.spec, s.left
	s.spec = e.spec
	err := m.fireScheduled(tx, s, nominal)
	s.noteCounters(tx)
	s.spec = present
	if present.limit != e.spec.limit {
		s.left, s.ended = left, false // another limit counts anew
	}
	return err
}

// fireScheduled fires a schedule for one of its times.
func (m *Machine) fireScheduled(tx *core.Tx, s *schedule, nominal int64) error {
	done, err := m.fire(tx, s, fire{incarnation: s.incarnation, kind: kindScheduled, nominal: nominal})
	if err != nil || done.skipped() || s.left == 0 {
		return err
	}
	s.left--
	if s.left == 0 {
		s.ended, s.next, s.due = true, 0, 0
	}
	return nil
}
