package machine

import (
	"encoding/binary"
	"slices"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/views"
)

// losses implements core.StateMachine.Losses. It finds the subscriptions, dead letters and requests that still need
// events which a purge or retention would delete.
func losses(s *core.Search) (all []core.Loss, _ error) {
	for _, find := range [...]func(*core.Search) ([]core.Loss, error){lostDeliveries, lostDeadLetters, lostRequests} {
		some, err := find(s)
		if err != nil {
			return nil, err
		}
		all = append(all, some...)
	}
	return slices.DeleteFunc(all, func(l core.Loss) bool { return l.Events == 0 }), nil
}

// lossOf makes the counted events (l) a loss of the given subscription.
func lossOf(sub *views.Subscription, kind string, pinName []byte, l core.Loss) core.Loss {
	name := sub.Config.Name
	l.Owner = core.Owner{Kind: kind, Name: name, Read: core.Right{Verb: core.Read, Object: core.Subscriptions, Name: name}}
	l.HoldAge, l.HoldBytes = sub.Config.MaxHoldAge, uint64(sub.Config.MaxHoldBytes)
	l.Key = append(pinName, name...)
	return l
}

// lostDeliveries counts, for each subscription, the unfinished events that a planned deletion would remove.
func lostDeliveries(s *core.Search) (list []core.Loss, _ error) {
	it := s.View.Scan(rows.Table, []byte{rows.KindProgress}, []byte{rows.KindProgress + 1}, false)
	defer it.Close()
	for it.Next() {
		g, err := rows.ParseProgress(it.Value())
		if err != nil {
			return nil, err
		}
		if g.Pin > s.To {
			continue
		}
		sub, _, err := views.SubscriptionOf(s.View, string(g.Name))
		if err != nil {
			return nil, err
		}
		if sub.Generation != binary.BigEndian.Uint64(it.Key()[1:]) {
			continue
		}
		l := lossOf(&sub, "subscription", rows.GenerationPin(sub.Generation), core.Loss{})
		if t := sub.Config.Target; t != nil && t.Push != "" {
			l.Kind = "push"
		}
		if err := countUndelivered(s, &sub, &l); err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, it.Err()
}

func countUndelivered(s *core.Search, sub *views.Subscription, l *core.Loss) error {
	it := rows.ViewEvents(s.View, sub.Generation, s.From, s.To+1)
	defer it.Close()
	for !l.More && it.Next() {
		if it.Done {
			continue
		}
		if err := s.CountAt(l, it.Position); err != nil {
			return err
		}
	}
	if err := it.Err(); err != nil {
		return err
	}
	return views.CountAhead(s, sub, l)
}

// lostDeadLetters counts the dead letters whose events a planned deletion would remove. They could no longer be
// redriven.
func lostDeadLetters(s *core.Search) (list []core.Loss, _ error) {
	counts, err := countDeadLetters(s)
	if len(counts) == 0 || err != nil {
		return nil, err
	}
	for sub, err := range views.Subscriptions(s.View, "", "") {
		if err != nil {
			return nil, err
		}
		list = append(list, lossOf(&sub, "dead_letter", rows.DeadPin(sub.ID), counts[sub.ID]))
	}
	return list, nil
}

// countDeadLetters counts the dead letters whose events a planned deletion would remove, by subscription id. It leaves
// out subscriptions that have none.
func countDeadLetters(s *core.Search) (map[uint64]core.Loss, error) {
	counts := map[uint64]core.Loss{}
	for id := uint64(0); ; id++ {
		it := s.View.Scan(rows.Table, rows.EventKey(rows.KindDead, id, 0), []byte{rows.KindDead + 1}, false)
		if !it.Next() {
			defer it.Close()
			return counts, it.Err()
		}
		id = binary.BigEndian.Uint64(it.Key()[1:])
		it.Close()
		count, err := countDeadOf(s, id)
		if err != nil {
			return nil, err
		}
		if count.Events > 0 {
			counts[id] = count
		}
	}
}

func countDeadOf(s *core.Search, id uint64) (l core.Loss, _ error) {
	it := s.View.Scan(rows.Table, rows.EventKey(rows.KindDead, id, s.From), rows.EventKey(rows.KindDead, id, s.To+1), false)
	defer it.Close()
	for !l.More && it.Next() {
		if err := s.CountAt(&l, rows.PositionOf(it.Key())); err != nil {
			return l, err
		}
	}
	return l, it.Err()
}

// lostRequests finds the open requests that the deletion would remove. Their callers get errors.
func lostRequests(s *core.Search) (list []core.Loss, _ error) {
	it := s.View.Scan(rows.Table, rows.NumberKey(rows.KindRequest, uint64(s.From)), rows.NumberKey(rows.KindRequest, uint64(s.To)+1), false)
	defer it.Close()
	for it.Next() {
		r, err := rows.ParseRequest(it.Value())
		if err != nil {
			return nil, err
		}
		if r.State != rows.RequestOpen {
			continue
		}
		p := event.Position(binary.BigEndian.Uint64(it.Key()[1:]))
		l := core.Loss{Owner: requestOwner(p), HoldAge: event.DefaultMaxHoldAge, HoldBytes: event.DefaultMaxHoldBytes}
		if err := s.CountAt(&l, p); err != nil {
			return nil, err
		}
		list = append(list, l)
	}
	return list, it.Err()
}
