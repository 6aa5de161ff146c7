package views

import (
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/log"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/rows"
)

// Standing is the delivery status of one event in one subscription.
type Standing struct {
	Subscription *Subscription
	// Owed is true if the subscription still has to handle the event. Dead is true if the event is a dead letter.
	Owed, Dead bool
	Attempts   int     // the number of failed attempts
	Last       Attempt // the last failed attempt, if any
	// Settled is the journal's last position at the moment when the event was acknowledged or skipped. The handler's
	// events follow that position. Settled is 0 if the event is unfinished. It may also be 0 once the event is 10,000
	// positions behind the subscription's cursor.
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
		if s := &subscriptions[i]; Matches(s, &h, r.Stream, r.Stamp, &cache) {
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
	var failed rows.Failures
	if pending, ok, err := rows.ViewPending(v, s.Generation, p); err != nil {
		return standing, err
	} else if ok {
		standing.Owed, standing.Settled, failed = !pending.Done, pending.Settled, pending.Failures
	} else if row, err := v.Get(rows.Table, rows.EventKey(rows.KindDead, s.ID, p)); err != nil {
		return standing, err
	} else if row != nil && !standing.Owed {
		// A dead letter beyond the cursor does not count, because the event is delivered again after a seek.
		d, err := rows.ParseDead(row)
		if err != nil {
			return standing, err
		}
		standing.Dead, failed = true, d.Failures
	}
	stamp, reason := failed.Last()
	standing.Attempts, standing.Last = failed.Count, Attempt{stamp, string(reason)}
	return standing, nil
}

// Maker finds the subscription whose handler appended the event with the given id. It needs the position of the event
// that the handler was processing (cause). Maker recognizes only default ids, and returns nil if no subscription in the
// list fits.
func Maker(v *core.View, list []Subscription, cause event.Position, id string) (*Subscription, error) {
	for i := range list {
		if strings.HasPrefix(id, effectid.CountedKey(list[i].Generation, cause)+"/") {
			return &list[i], nil
		}
	}
	rec, err := v.Journal().Get(cause)
	if event.CodeOf(err) == event.CodeCompacted {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	h, err := event.ScanHeader(rec.Event)
	if err != nil {
		return nil, err
	}
	var cache filter.Cache
	for i := range list {
		if !Matches(&list[i], &h, rec.Stream, rec.Stamp, &cache) {
			continue
		}
		key, err := effectid.In(v, list[i].Generation, &rec, &h)
		if err != nil {
			return nil, err
		}
		if strings.HasPrefix(id, key+"/") || strings.HasPrefix(id, key+effectid.WorkMark) {
			return &list[i], nil
		}
	}
	return nil, nil
}
