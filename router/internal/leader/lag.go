package leader

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// Lag says how far one subscription is behind.
type Lag struct {
	Name          string
	Members       int
	Paused, Stuck bool
	// Blocked is true if the subscription has reached max_pending.
	Blocked bool

	// Oldest is the position of the first unfinished event, delivered or not, or 0 if there is none. While the leader
	// searches the journal for the next match, Oldest is the position that the search has reached.
	Oldest event.Position
	// Positions is the number of events from Oldest to the journal's end, including events that do not match the
	// filter.
	Positions uint64
	// Age is the time since Oldest was committed.
	Age time.Duration
	// OldestAttempts is the number of failed attempts at Oldest.
	OldestAttempts int

	Attempts AttemptCounts
	// LastDead is when the dead letter with the highest position was made, in nanoseconds since 1970, or 0. Unlike
	// Attempts, it outlasts a leader.
	LastDead int64
}

// AttemptCounts counts the ended attempts of a subscription. A new leader or a seek resets it.
type AttemptCounts struct {
	Succeeded, Failed uint64
	// Dead counts the failed attempts that made a dead letter.
	Dead uint64
}

// finish counts an event's final attempt, after which the event is done or is a dead letter.
func (c *AttemptCounts) finish(dead bool) {
	if dead {
		c.Failed++
		c.Dead++
	} else {
		c.Succeeded++
	}
}

// Lags returns the lag of the subscriptions that are furthest behind, sorted by byUrgency. A follower returns none. The
// list has at most limit entries. If the optional callback returns true for a name, that subscription is left out.
//
// Lags visits every subscription once, but its memory use and its journal reads grow only with the limit.
func (r *Leader) Lags(limit int, hides func(name string) bool) ([]Lag, error) {
	d := r.leading.Load()
	if d == nil || limit <= 0 {
		return nil, nil
	}
	v := d.node.View()
	defer v.Close()
	list := d.mostUrgent(limit, hides, v.Mark.Last)
	now := d.node.Now()
	for i := range list {
		if err := errors.Join(list[i].measure(v, now), list[i].findLastDead(v)); err != nil {
			return nil, err
		}
	}
	return list, nil
}

func (d *dispatcher) mostUrgent(limit int, hides func(string) bool, last event.Position) []Lag {
	var list []Lag
	// This flag is true once the list has been sorted and truncated. From then on, a new entry must be more urgent than
	// list[limit-1].
	cut := false
	d.mu.Lock()
	for name, q := range d.subs.queues {
		l := q.lag(last)
		if cut && byUrgency(l, list[limit-1]) > 0 || hides != nil && hides(name) {
			continue
		}
		if list = append(list, l); len(list) == 2*limit {
			slices.SortFunc(list, byUrgency)
			list, cut = list[:limit], true
		}
	}
	d.mu.Unlock()
	slices.SortFunc(list, byUrgency)
	return list[:min(len(list), limit)]
}

// lag returns the queue's Lag. It must not use q.ahead or q.more, because dispatcher.read changes them without
// holding mu.
func (q *queue) lag(last event.Position) Lag {
	l := Lag{
		Name: q.Config.Name, Members: q.memberCount(), Paused: q.Paused, Stuck: q.progress.since != 0, Blocked: q.full(),
		Oldest: q.oldestOpen(), Attempts: q.attempts,
	}
	if l.Oldest != 0 {
		l.OldestAttempts = q.open[l.Oldest].attempts
	} else if !q.live && q.matched < last {
		l.Oldest = q.matched + 1
	}
	return l
}

// byUrgency sorts subscriptions into three groups: active with unfinished events, paused with unfinished events, and
// all others. Within each group, the oldest unfinished event comes first. Names break ties, so that the order is
// stable.
func byUrgency(a, b Lag) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), cmp.Compare(a.Oldest, b.Oldest), cmp.Compare(a.Name, b.Name))
}

func (l *Lag) rank() int {
	switch {
	case l.Oldest == 0:
		return 2
	case l.Paused:
		return 1
	}
	return 0
}

// findLastDead sets LastDead.
func (l *Lag) findLastDead(v *core.View) error {
	s, found, err := views.SubscriptionOf(v, l.Name)
	if !found || err != nil {
		return err
	}
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, s.ID, 0), rows.EventsEnd(rows.KindDead, s.ID), true)
	defer it.Close()
	if !it.Next() {
		return it.Err()
	}
	dead, err := rows.ParseDead(it.Value())
	l.LastDead = dead.Stamp
	return err
}

// measure sets Positions and Age. If retention or a purge has deleted the oldest event, the next event of the journal
// gives the age.
func (l *Lag) measure(v *core.View, now int64) error {
	from := max(l.Oldest, v.Journal().First())
	if l.Oldest == 0 || from > v.Mark.Last {
		return nil
	}
	l.Positions = uint64(v.Mark.Last - from + 1)
	r := v.Journal().Read(log.Query{From: from, To: from + batchEvents})
	defer r.Close()
	if r.Next() {
		l.Age = max(time.Duration(now-r.Record().Stamp), 0)
	}
	return ignoreCompacted(r.Err())
}
