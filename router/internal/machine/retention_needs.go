package machine

import (
	"encoding/binary"
	"slices"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
	"github.com/edri-io/edri/router/internal/views"
)

// needs implements core.StateMachine.Needs. Retention calls it before deleting the events that a query selects. It
// returns the first of these events that is still needed.
//
// The pin (p) says who may need them. A dead letter needs its event. A request needs its event and its responses. A
// subscription needs the events that it has yet to deliver.
func needs(v *core.View, p core.Pin, q log.Query) (event.Position, error) {
	switch p.Name[0] {
	case rows.KindDead:
		return firstSelected(v, q, p.Position)
	case rows.KindRequest:
		r, _, err := views.RequestOf(v, p.Position)
		if err != nil {
			return 0, err
		}
		return firstSelected(v, q, slices.Sorted(slices.Values(append(r.Responses, p.Position)))...)
	}
	s, ok, err := subscriptionOfPin(v, p)
	if !ok || err != nil {
		return 0, err
	}
	if pending, err := firstUnsettled(v, s.Generation, q); pending != 0 || err != nil {
		return pending, err
	}
	return firstAhead(v, &s, q)
}

// firstSelected returns the first of the positions whose event still exists and matches q. It returns 0 if there is
// none.
func firstSelected(v *core.View, q log.Query, positions ...event.Position) (event.Position, error) {
	for _, p := range positions {
		if p < q.From || p > q.To {
			continue
		}
		rec, err := v.Journal().Get(p)
		if err == nil && q.Matches(rec) {
			return p, nil
		}
		if err != nil && event.CodeOf(err) != event.CodeCompacted {
			return 0, err
		}
	}
	return 0, nil
}

// firstUnsettled returns the first pending event of a subscription that the query q selects, or 0. It ignores the
// subscription's filter, which may have changed since the event matched.
func firstUnsettled(v *core.View, generation uint64, q log.Query) (event.Position, error) {
	it := rows.ViewEvents(v, generation, q.From, q.To+1)
	defer it.Close()
	for looked := 0; it.Next(); looked++ {
		if looked == core.MaxNeedsLooked {
			return it.Position, nil
		}
		if it.Done {
			continue
		}
		if p, err := firstSelected(v, q, it.Position); p != 0 || err != nil {
			return p, err
		}
	}
	return 0, it.Err()
}

// firstAhead returns the first event beyond the cursor that matches both the subscription and the query. It returns 0
// if there is none.
func firstAhead(v *core.View, s *views.Subscription, q log.Query) (event.Position, error) {
	both, overlap := subconfig.Query(&s.Config).Within(q)
	if !overlap {
		return 0, nil
	}
	both.From, both.To = max(q.From, s.Cursor+1, v.Journal().Begin(both)), q.To
	if both.From > both.To {
		return 0, nil
	}
	r := v.Journal().Read(both)
	defer r.Close()
	var cache filter.Cache
	for looked := 0; r.Next(); looked++ {
		rec := r.Record()
		selected, err := views.Selects(s, rec, &cache)
		if err != nil {
			return 0, err
		}
		if looked == core.MaxNeedsLooked || selected {
			return rec.Position, nil
		}
	}
	return 0, r.Err()
}

// owner implements core.StateMachine.Owner. It names the subscription, dead letter or request that blocks retention.
func owner(v *core.View, p core.Pin) (core.Owner, error) {
	kind := "subscription"
	switch p.Name[0] {
	case rows.KindRequest:
		return requestOwner(p.Position), nil
	case rows.KindDead:
		kind = "dead_letter"
	}
	s, _, err := subscriptionOfPin(v, p)
	return core.Owner{Kind: kind, Name: s.Config.Name, Read: core.Right{Verb: core.Read, Object: core.Subscriptions, Name: s.Config.Name}}, err
}

// requestOwner describes a request that blocks retention. It reveals only the request's position, which any caller with
// permission to read the retention status may see.
func requestOwner(p event.Position) core.Owner {
	return core.Owner{Kind: "request", Name: p.String(), Read: core.Right{Verb: core.Read, Object: core.Cluster, Name: core.PartRetention}}
}

// subscriptionOfPin returns the subscription that owns a pin, or false if it was deleted. A pin is a row that keeps
// retention from deleting events. It may belong to the subscription's backlog or to one of its dead letters.
func subscriptionOfPin(v *core.View, p core.Pin) (views.Subscription, bool, error) {
	if p.Name[0] == rows.KindDead {
		for s, err := range views.Subscriptions(v, "", "") {
			if err != nil || s.ID == binary.BigEndian.Uint64(p.Name[1:]) {
				return s, err == nil, err
			}
		}
		return views.Subscription{}, false, nil
	}
	row, err := v.Get(rows.Table, p.Name)
	if row == nil || err != nil {
		return views.Subscription{}, false, err
	}
	g, err := rows.ParseProgress(row)
	if err != nil {
		return views.Subscription{}, false, err
	}
	return views.SubscriptionOf(v, string(g.Name))
}

// holds returns the age and size up to which a subscription can keep retention from deleting its events.
//
// Beyond these limits, the retention rules for single streams or types ignore the row that protects the events (the
// pin). The pin stays, because it still protects the events that no such rule covers.
//
// The pins of dead letters and requests are removed by the leader instead
// (router/internal/leader/release_retention.go).
func holds(v *core.View, p core.Pin) (age time.Duration, bytes uint64, err error) {
	if len(p.Name) != 9 || p.Name[0] != rows.KindProgress {
		return 0, 0, nil
	}
	s, _, err := subscriptionOfPin(v, p)
	return s.Config.MaxHoldAge, uint64(s.Config.MaxHoldBytes), err
}
