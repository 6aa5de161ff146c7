package views

import (
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
)

// DeadLetter is an event that a subscription has stopped retrying.
type DeadLetter struct {
	Position   event.Position
	Generation uint64 // the value of Subscription.Generation when the event became a dead letter
	Stamp      int64  // when the event became a dead letter, in nanoseconds since 1970
	Attempts   []Attempt
}

// Attempt is a failed attempt to handle an event.
type Attempt struct {
	Stamp  int64 // the time of the failure, in nanoseconds since 1970
	Reason string
}

// DeadOf returns up to limit dead letters of the subscription with this ID, in ascending order, starting after the
// given position. It also reports whether there are more.
func DeadOf(v *core.View, id uint64, after event.Position, limit int) (list []DeadLetter, more bool, err error) {
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, id, after+1), rows.EventsEnd(rows.KindDead, id), false)
	defer it.Close()
	for it.Next() {
		if len(list) >= limit {
			return list, true, nil
		}
		d, err := rows.ParseDead(it.Value())
		if err != nil {
			return nil, false, err
		}
		letter := DeadLetter{Position: rows.PositionOf(it.Key()), Generation: d.Generation, Stamp: d.Stamp}
		for _, f := range d.Failures.All() {
			letter.Attempts = append(letter.Attempts, Attempt{Stamp: f.Stamp, Reason: f.Reason})
		}
		list = append(list, letter)
	}
	return list, false, it.Err()
}

// Redrivable returns the positions of the dead letters that a redrive can deliver, at most as many as one redrive
// takes.
// If wanted is not empty, it selects only from those positions. It also reports whether it has left out a dead letter
// whose event is deleted, or whose request accepts no response.
func Redrivable(v *core.View, name string, wanted []uint64, now int64) (positions []uint64, leftOut bool, _ error) {
	s, found, err := SubscriptionOf(v, name)
	if !found || err != nil {
		return nil, false, err
	}
	first, last := event.Position(0), s.Cursor
	wanted = slices.Sorted(slices.Values(wanted))
	if len(wanted) > 0 {
		first, last = event.Position(wanted[0]), min(last, event.Position(wanted[len(wanted)-1]))
	}
	if first > last {
		return nil, false, nil
	}
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, s.ID, first), rows.EventKey(rows.KindDead, s.ID, last+1), false)
	defer it.Close()
	for len(positions) < routerop.MaxRedrive && it.Next() {
		p := rows.PositionOf(it.Key())
		if _, named := slices.BinarySearch(wanted, uint64(p)); len(wanted) > 0 && !named {
			continue
		}
		deliverable, err := isDeliverable(v, &s, p, now)
		if err != nil {
			return nil, false, err
		}
		if deliverable {
			positions = append(positions, uint64(p))
		} else {
			leftOut = true
		}
	}
	return positions, leftOut, it.Err()
}

// isDeliverable reports false if the leader would certainly skip an event.
func isDeliverable(v *core.View, s *Subscription, p event.Position, now int64) (bool, error) {
	_, err := v.Journal().Get(p)
	if event.CodeOf(err) == event.CodeCompacted {
		return false, nil
	}
	if err != nil {
		return false, err
	}
	r, known, err := RequestOf(v, p)
	if err != nil || r.Attempts != nil && (!known || r.Attempts.IsClosed(now)) {
		return false, err
	}
	mayGetLateResponse := s.Linked && r.State != RequestAnswered && !r.Claims.Holder.IsZero()
	return !known || r.State == RequestOpen && now < r.Deadline || mayGetLateResponse, nil
}

// maxDeadRead is how many events DeadCount reads to learn whether their streams were purged.
const maxDeadRead = 100

// DeadCount returns the number of a subscription's dead letters. It looks at no more than the given maximum. It leaves
// out those whose events were purged, because nothing can be done for them, unless they hold back other events.
func DeadCount(v *core.View, s *Subscription, most int) (n int, _ error) {
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, s.ID, 0), rows.EventsEnd(rows.KindDead, s.ID), false)
	defer it.Close()
	journal := v.Journal()
	for seen := 0; seen < most && it.Next(); seen++ {
		p := rows.PositionOf(it.Key())
		purged := journal.IsPurgedEvent(p)
		if !purged && seen < maxDeadRead {
			rec, err := journal.WithPurged().Get(p)
			// An erased event has no stream any more. It was purged if retention has not come that far.
			purged = err == nil && p <= journal.PurgedThrough(rec.Stream) ||
				event.CodeOf(err) == event.CodeCompacted && p >= journal.First() && p > journal.Ruled()
		}
		if !purged || s.Config.OnDead == event.OnDeadHold {
			n++
		}
	}
	return n, it.Err()
}

// LastFailure returns an event's last failed attempt, if the event waits for a retry or is a dead letter. Otherwise it
// returns zero values.
func LastFailure(v *core.View, s *Subscription, position event.Position) (last Attempt, isDead bool, _ error) {
	p, ok, err := rows.ViewPending(v, s.Generation, position)
	if err != nil {
		return last, false, err
	}
	if ok && !p.Done {
		if p.Due != 0 {
			last = lastAttempt(p.Failures)
		}
		return last, false, nil
	}
	row, err := v.Get(rows.Table, rows.EventKey(rows.KindDead, s.ID, position))
	if row == nil || err != nil {
		return last, false, err
	}
	d, err := rows.ParseDead(row)
	if err != nil {
		return last, false, err
	}
	return lastAttempt(d.Failures), true, nil
}

func lastAttempt(f rows.Failures) Attempt {
	if f.Count == 0 {
		return Attempt{}
	}
	last := f.All()[f.Count-1]
	return Attempt{Stamp: last.Stamp, Reason: last.Reason}
}
