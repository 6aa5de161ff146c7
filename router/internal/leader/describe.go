package leader

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

// Info is the status of a subscription.
type Info struct {
	views.Subscription
	Pending, Dead int
	// Oldest is the position of the first pending event, or 0 if there is none. OldestStamp is its commit time.
	Oldest      event.Position
	OldestStamp int64
	// Live is the part of the status that only the leader knows. It is zero on a follower.
	Live Live
	// BlockingKey is the ordering key of the oldest pending event.
	BlockingKey string
	// LastFailure is the latest failed attempt among the pending events and the last dead letter. LastFailed is the
	// position of the event that failed, or 0 if there is none or that event is deleted.
	LastFailure views.Attempt
	LastFailed  event.Position

	whereStats whereStats
	warnings   warningCounts
}

// Live is the part of a subscription's status that exists only in the leader's memory.
type Live struct {
	Members, InFlight int
	// Matched is the position up to which the leader has searched for matching events.
	Matched event.Position
	// Blocked is true if no new events are delivered, because max_pending is reached.
	Blocked bool
}

// maxDeadCount is the number at which counting dead letters stops.
const maxDeadCount = 100_000

// Describe returns the status of a subscription, or an *event.Error not_found.
func (r *Leader) Describe(v *core.View, name string) (Info, error) {
	s, found, err := views.SubscriptionOf(v, name)
	if err != nil {
		return Info{}, err
	}
	if !found {
		return Info{}, views.NoSubscription(name)
	}
	return r.describe(v, s)
}

// List returns the subscriptions whose names have the given prefix, in the byte order of their names. It returns one
// page, which starts after the given name and has at most limit entries. List also reports whether more follow.
func (r *Leader) List(v *core.View, prefix, after string, limit int) (list []Info, more bool, err error) {
	for s, err := range views.Subscriptions(v, prefix, after) {
		if err != nil {
			return nil, false, err
		}
		if len(list) == limit {
			return list, true, nil
		}
		info, err := r.describe(v, s)
		if err != nil {
			return nil, false, err
		}
		list = append(list, info)
	}
	return list, false, nil
}

func (r *Leader) describe(v *core.View, s views.Subscription) (Info, error) {
	info := Info{Subscription: s, Live: r.live(s.Config.Name), warnings: r.warningCountsOf(s.Generation)}
	err := info.addPending(v)
	if err == nil {
		info.whereStats, err = r.whereStatsOf(v, &s)
	}
	if err == nil {
		err = info.addLastDead(v)
	}
	if err == nil && info.LastFailed != 0 && !hasEvent(v, info.LastFailed) {
		info.LastFailure, info.LastFailed = views.Attempt{}, 0
	}
	if err != nil {
		return info, err
	}
	if info.Dead, err = views.DeadCount(v, &s, maxDeadCount); err != nil || info.Oldest == 0 {
		return info, err
	}
	rec, err := v.Journal().Get(info.Oldest)
	if event.CodeOf(err) == event.CodeCompacted {
		return info, nil // Retention or a purge has deleted the event, so the leader will skip it.
	}
	if err != nil {
		return info, err
	}
	h, err := event.ScanHeader(rec.Event)
	info.OldestStamp, info.BlockingKey = rec.Stamp, string(subconfig.ParseOrderKey(s.Config.OrderingKey).Of(&rec, &h))
	return info, err
}

// hasEvent reports whether an event can be read. The reason of a failure may quote its event, so it is shown only then.
func hasEvent(v *core.View, p event.Position) bool {
	_, err := v.Journal().Get(p)
	return err == nil
}

func (i *Info) addPending(v *core.View) error {
	it := rows.ViewEvents(v, i.Generation, 0, rows.NoEnd)
	defer it.Close()
	for it.Next() {
		if it.Done {
			continue
		}
		i.Pending++
		if i.Pending == 1 {
			i.Oldest = it.Position
		}
		i.addFailures(it.Position, it.Failures)
	}
	return it.Err()
}

func (i *Info) addLastDead(v *core.View) error {
	it := v.Scan(rows.Table, rows.EventKey(rows.KindDead, i.ID, 0), rows.EventsEnd(rows.KindDead, i.ID), true)
	defer it.Close()
	if !it.Next() {
		return it.Err()
	}
	d, err := rows.ParseDead(it.Value())
	i.addFailures(rows.PositionOf(it.Key()), d.Failures)
	return err
}

func (i *Info) addFailures(p event.Position, f rows.Failures) {
	if stamp, reason := f.Last(); f.Count > 0 && stamp >= i.LastFailure.Stamp {
		i.LastFailure, i.LastFailed = views.Attempt{Stamp: stamp, Reason: string(reason)}, p
	}
}

func (r *Leader) live(name string) Live {
	d := r.leading.Load()
	if d == nil {
		return Live{}
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	q := d.subs.queues[name]
	if q == nil {
		return Live{}
	}
	return Live{Members: q.memberCount(), InFlight: q.in[stateLeased], Matched: q.position(d.subs.live), Blocked: q.full()}
}
