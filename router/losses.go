package router

import (
	"encoding/binary"
	"slices"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/format/jsonwrite"
	"github.com/edri-io/edri/log"
)

// pinNameBytes is the length of the first part of a core.Loss.Key. That part names the row with which a subscription
// protects its events from retention (pin.go). The rest of the key is the subscription's name.
const pinNameBytes = 9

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
func lossOf(sub *Subscription, kind string, pinName []byte, l core.Loss) core.Loss {
	name := sub.Config.Name
	l.Owner = core.Owner{Kind: kind, Name: name, Read: core.Right{Verb: core.Read, Object: core.Subscriptions, Name: name}}
	l.HoldAge, l.HoldBytes = sub.Config.MaxHoldAge, uint64(sub.Config.MaxHoldBytes)
	l.Key = append(pinName, name...)
	return l
}

// lostDeliveries counts, for each subscription, the unfinished events that a planned deletion would remove.
func lostDeliveries(s *core.Search) (list []core.Loss, _ error) {
	it := s.View.Scan(machineName, []byte{kindProgress}, []byte{kindProgress + 1}, false)
	defer it.Close()
	for it.Next() {
		g, err := parseProgress(it.Value())
		if err != nil {
			return nil, err
		}
		if g.pin > s.To {
			continue
		}
		sub, _, err := SubscriptionOf(s.View, string(g.name))
		if err != nil {
			return nil, err
		}
		if sub.Generation != binary.BigEndian.Uint64(it.Key()[1:]) {
			continue
		}
		l := lossOf(&sub, "subscription", generationPin(sub.Generation), core.Loss{})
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

func countUndelivered(s *core.Search, sub *Subscription, l *core.Loss) error {
	it := viewEvents(s.View, sub.Generation, s.From, s.To+1)
	defer it.Close()
	for !l.More && it.Next() {
		if it.done {
			continue
		}
		if err := s.CountAt(l, it.position); err != nil {
			return err
		}
	}
	if err := it.Err(); err != nil {
		return err
	}
	return countAhead(s, sub, l)
}

// countAhead counts the matching events beyond the subscription's cursor that a planned deletion would remove.
func countAhead(s *core.Search, sub *Subscription, l *core.Loss) error {
	ahead := queryOf(&sub.Config)
	ahead.From = sub.Cursor + 1
	var cache filter.Cache
	return s.Count(l, ahead, func(r *log.Record) (bool, error) { return selects(sub, *r, &cache) })
}

// lostDeadLetters counts the dead letters whose events a planned deletion would remove. They could no longer be
// redriven.
func lostDeadLetters(s *core.Search) (list []core.Loss, _ error) {
	counts, err := countDeadLetters(s)
	if len(counts) == 0 || err != nil {
		return nil, err
	}
	for sub, err := range Subscriptions(s.View, "", "") {
		if err != nil {
			return nil, err
		}
		list = append(list, lossOf(&sub, "dead_letter", deadPin(sub.ID), counts[sub.ID]))
	}
	return list, nil
}

// countDeadLetters counts the dead letters whose events a planned deletion would remove, by subscription id. It leaves
// out subscriptions that have none.
func countDeadLetters(s *core.Search) (map[uint64]core.Loss, error) {
	counts := map[uint64]core.Loss{}
	for id := uint64(0); ; id++ {
		it := s.View.Scan(machineName, eventKey(kindDead, id, 0), []byte{kindDead + 1}, false)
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
	it := s.View.Scan(machineName, eventKey(kindDead, id, s.From), eventKey(kindDead, id, s.To+1), false)
	defer it.Close()
	for !l.More && it.Next() {
		if err := s.CountAt(&l, positionOf(it.Key())); err != nil {
			return l, err
		}
	}
	return l, it.Err()
}

// lostRequests finds the open requests that the deletion would remove. Their callers get errors.
func lostRequests(s *core.Search) (list []core.Loss, _ error) {
	it := s.View.Scan(machineName, numberKey(kindRequest, uint64(s.From)), numberKey(kindRequest, uint64(s.To)+1), false)
	defer it.Close()
	for it.Next() {
		r, err := parseRequest(it.Value())
		if err != nil {
			return nil, err
		}
		if r.state != requestOpen {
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

// tellLoss implements core.StateMachine.Lose. It runs when a deletion removes events that a subscription still needed,
// and only records and reports that loss. The leader skips the deleted events when it finds them gone, and a member
// that already has one may still acknowledge it.
func tellLoss(tx *core.Tx, d core.Deletion, l core.Loss) error {
	if len(l.Key) <= pinNameBytes {
		return core.ErrUndecodable
	}
	letters, number, name := l.Key[0] == kindDead, binary.BigEndian.Uint64(l.Key[1:]), l.Key[pinNameBytes:]
	row, err := tx.Get(subscriptionKey(name))
	if row == nil || err != nil {
		return err
	}
	sub, err := parseSubscription(row)
	if err != nil || letters && number != sub.id || !letters && number != sub.generation {
		return err
	}
	config, err := appliedConfig(name, sub.config)
	if err != nil {
		return err
	}
	g, _, err := getProgress(tx, sub.generation)
	if err != nil {
		return err
	}
	counted, pending, lost := "dead", uint64(0), l.Lost()
	if !letters {
		list, end, err := pendingBetween(tx, sub.generation, l.From, l.To+1, maxRelease)
		if err != nil || len(list) == 0 && end > l.To && g.cursor >= l.To {
			return err // The subscription has handled the events meanwhile.
		}
		counted, pending = "events", min(uint64(len(list)), l.Events)
		lost = stillNeeded(lost, list, end, g.cursor)
		if g.expectLateAcks(tx, l.To) {
			putProgress(tx, sub.generation, &g)
		}
		tx.Note(noteDeleted{sub.generation})
	}
	if err := recordLoss(tx, sub.id, &config, d.By, letters, lost); err != nil {
		return err
	}
	data := new(jsonwrite.Object).String("subscription", config.Name).String("generation", strconv.FormatUint(sub.generation, 10)).
		String("from", l.From.String()).String("to", l.To.String()).String("cursor", g.cursor.String()).
		JSON("pending", strconv.AppendUint(nil, pending, 10)).String("by", string(d.By)).
		String("stream", d.Stream).String("streamPrefix", d.StreamPrefix).String("typePrefix", d.TypePrefix).
		JSON(counted, strconv.AppendUint(nil, l.Events, 10))
	if l.More {
		data.JSON("more", []byte("true"))
	}
	return announce(tx, &config, lostType, data.Done())
}

// Selection returns a journal query that finds all events of the subscription. It may find other events too.
func (s *Subscription) Selection() log.Query { return queryOf(&s.Config) }
