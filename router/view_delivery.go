package router

import (
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
)

// Standing is the delivery status of one event in one subscription.
type Standing struct {
	Subscription *Subscription
	// Owed is true if the event is pending or beyond the cursor. Dead is true if it is a dead letter.
	Owed, Dead bool
	Attempts   int     // the number of failed attempts
	Last       Attempt // the last failed attempt, if any
	// Settled is the last position before the effects of the commit that settled the event. It is 0 if the
	// event is not done, and may be 0 from 10,000 positions behind the cursor on.
	Settled event.Position
}

// Standings returns the delivery status of an event for each of the subscriptions that selects it.
func Standings(v *core.View, subscriptions []Subscription, r *log.Record) (list []Standing, err error) {
	h, err := event.ScanHeader(r.Event)
	if err != nil {
		return nil, err
	}
	var cache filter.Cache
	for i := range subscriptions {
		if s := &subscriptions[i]; matches(s, &h, r.Stream, r.Stamp, &cache) {
			standing, err := standingOf(v, s, r.Position)
			if err != nil {
				return nil, err
			}
			list = append(list, standing)
		}
	}
	return list, nil
}

func standingOf(v *core.View, s *Subscription, p event.Position) (Standing, error) {
	standing := Standing{Subscription: s, Owed: p > s.Cursor}
	var failed failures
	if pending, ok, err := viewPending(v, s.Generation, p); err != nil {
		return standing, err
	} else if ok {
		standing.Owed, standing.Settled, failed = !pending.done, pending.settled, pending.failures
	} else if row, err := v.Get(machineName, eventKey(kindDead, s.ID, p)); err != nil {
		return standing, err
	} else if row != nil && !standing.Owed {
		// A dead letter beyond the cursor does not count, because the event is delivered again after a seek.
		d, err := parseDead(row)
		if err != nil {
			return standing, err
		}
		standing.Dead, failed = true, d.failures
	}
	stamp, reason := failed.last()
	standing.Attempts, standing.Last = failed.count, Attempt{stamp, string(reason)}
	return standing, nil
}
