package leader

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

const (
	// MaxPendingListed is the maximum length of Backlog.Pending.
	MaxPendingListed = 1000
	// A Backlog counts at most maxMatching matching events, and examines at most maxMatchingLooked events to find
	// them.
	maxMatching       = 10_000
	maxMatchingLooked = 100_000
	// maxMatchingExamined limits the bytes that the where condition examines during the count.
	maxMatchingExamined = 64 << 20
)

// Backlog describes the unfinished events of a subscription.
type Backlog struct {
	// Matching counts the matching events beyond the cursor. More is true if the count stopped at a limit.
	Matching int
	More     bool
	Pending  []PendingEvent // the oldest pending events, sorted by position
}

// PendingEvent describes an event that a subscription has selected, but not finished.
type PendingEvent struct {
	Position event.Position
	Attempts int           // the number of failed attempts
	Last     views.Attempt // the last failed attempt, if any
	Due      int64         // the time of the next attempt, in nanoseconds since 1970; 0 means now
	// Only the leader sets the next three fields. InFlight is true while a member is handling the event. If the event
	// waits for an earlier event with the same ordering key, Behind is the position of that event, and otherwise 0.
	// Held is true if that earlier event is a dead letter.
	InFlight bool
	Behind   event.Position
	Held     bool
}

// BacklogOf returns the backlog of a subscription, with up to limit pending events.
func (r *Leader) BacklogOf(v *core.View, name string, limit int) (Backlog, error) {
	s, found, err := views.SubscriptionOf(v, name)
	if err == nil && !found {
		err = views.NoSubscription(name)
	}
	if err != nil {
		return Backlog{}, err
	}
	b := Backlog{}
	if b.Matching, b.More, err = countMatching(v, &s, maxMatching, maxMatchingLooked); err != nil {
		return b, err
	}
	if b.Pending, err = firstPending(v, s.Generation, limit); err == nil {
		r.addLeaderStatus(s.Generation, b.Pending)
	}
	return b, err
}

// MayMatchStored reports whether a new subscription with an encoded config could select a stored event. The search has
// the limits of a Backlog, and reports true if it stops at one.
func MayMatchStored(v *core.View, name string, config []byte) (bool, error) {
	if _, err := subconfig.Parse(name, config); err != nil {
		return false, err
	}
	var s views.Subscription
	if err := s.Configure(name, config, rows.WhereMeaning{Converts: true}); err != nil {
		return false, err
	}
	count, more, err := countMatching(v, &s, 1, maxMatchingLooked)
	return count > 0 || more, err
}

// countMatching counts the matching events beyond the cursor. It stops at a maximum number of matches (most) or of
// examined events (look).
func countMatching(v *core.View, s *views.Subscription, most, look int) (count int, more bool, err error) {
	query := subconfig.Query(&s.Config)
	query.From = max(s.Cursor+1, v.Journal().Begin(query))
	if query.From > v.Mark.Last {
		return 0, false, nil
	}
	query.To = v.Mark.Last
	r := v.Journal().Read(query)
	defer r.Close()
	var cache filter.Cache
	for ; r.Next(); look-- {
		if count == most || look == 0 || cache.Work() >= maxMatchingExamined {
			return count, true, nil
		}
		if match, err := views.Selects(s, r.Record(), &cache); err != nil {
			return count, false, err
		} else if match {
			count++
		}
	}
	return count, false, ignoreCompacted(r.Err())
}

// firstPending returns the oldest pending events of a subscription.
func firstPending(v *core.View, generation uint64, limit int) (list []PendingEvent, err error) {
	it := rows.ViewEvents(v, generation, 0, rows.NoEnd)
	defer it.Close()
	for len(list) < limit && it.Next() {
		if it.Done {
			continue
		}
		e := PendingEvent{Position: it.Position, Attempts: it.Failures.Count, Due: it.Due}
		if all := it.Failures.All(); len(all) > 0 {
			last := all[len(all)-1]
			e.Last.Stamp = last.Stamp
			if hasEvent(v, it.Position) {
				e.Last.Reason = last.Reason
			}
		}
		list = append(list, e)
	}
	return list, it.Err()
}

// addLeaderStatus sets InFlight, Behind and Held from the leader's memory. It does nothing on a follower.
func (r *Leader) addLeaderStatus(generation uint64, list []PendingEvent) {
	d, err := r.leader()
	if err != nil {
		return
	}
	defer d.mu.Unlock()
	q := d.subs.byGeneration[generation]
	if q == nil {
		return
	}
	for i := range list {
		it := q.open[list[i].Position]
		if it == nil {
			continue
		}
		list[i].InFlight = it.state == stateLeased
		if it.blocked {
			list[i].Behind, list[i].Held = q.keys[it.key].holder, q.heldBy(it) != 0
		}
	}
}
