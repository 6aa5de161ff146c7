package router

import (
	"bytes"
	"fmt"
	"strconv"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxRedrive is how many dead letters one operation redrives.
const maxRedrive = 1000

// These are the types and the source of the events that announce dead letters and lost events.
const (
	deadType   = "edri.deadletter"
	lostType   = "edri.subscription.lost"
	deadSource = "/edri/router"
)

// giveUpAs makes the event a dead letter of the subscription with the given name.
func (c *pendingUpdate) giveUpAs(name []byte) error {
	s, err := ownSubscription(c.tx, name)
	if err != nil {
		return err
	}
	config, err := appliedConfig(name, s.config)
	if err != nil {
		return err
	}
	return c.giveUp(&config, s.id, s.linked)
}

// giveUp moves an event to the dead letters.
func (c *pendingUpdate) giveUp(config *event.Subscription, id uint64, linked bool) error {
	c.cancel()
	if err := c.announce(config); err != nil {
		return fmt.Errorf("append a dead letter: %w", fatalError{err})
	}
	kept, err := getRecipe(c.tx, c.generation, c.position)
	if err != nil {
		return err
	}
	d := dead{generation: c.generation, stamp: c.tx.Stamp(), failures: c.pending.failures, recipe: kept}
	if err := putDead(c.tx, id, c.position, &d); err != nil {
		return fmt.Errorf("keep a dead letter: %w", fatalError{err})
	}
	if err := deletePending(c.tx, c.generation, c.position); err != nil {
		return err
	}
	c.tx.Note(noteDone{c.generation, c.position, c.verb, true, c.putBarrier(config)})
	if err := markUnanswered(c.tx, id, c.position, linked && c.verb != verbPark); err != nil {
		return fmt.Errorf("keep that a request was given up: %w", fatalError{err})
	}
	return nil
}

// announce appends an event that reports a new dead letter. It appends nothing if the failed event is itself such a
// report. Otherwise a subscription that fails on these reports would create new reports forever. So would two
// subscriptions that fail on each other's reports.
func (c *pendingUpdate) announce(config *event.Subscription) error {
	own, err := isAnnounced(c.tx, c.position)
	if own || err != nil {
		return err
	}
	before := c.tx.Position()
	err = announce(c.tx, config, deadType, c.deadData(config.Name))
	if c.tx.Position() > before {
		c.requests.purgeWith(c.tx, c.position, c.tx.Position())
	}
	return err
}

// deadData returns the JSON data of the event that announces a dead letter. The bytes must be the same on all nodes,
// so the JSON is written by hand: the output of encoding/json may change between Go versions.
func (c *pendingUpdate) deadData(name string) []byte {
	b := append([]byte(nil), `{"subscription":`...)
	b = event.AppendQuoted(b, name)
	b = append(b, `,"generation":"`...)
	b = strconv.AppendUint(b, c.generation, 10)
	b = append(b, `","position":"`...)
	b = strconv.AppendUint(b, uint64(c.position), 10)
	b = append(b, `","attempts":[`...)
	for i, f := range c.pending.failures.all() {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"stamp":"`...)
		b = time.Unix(0, f.stamp).UTC().AppendFormat(b, time.RFC3339Nano)
		b = append(b, `","reason":`...)
		b = append(event.AppendQuoted(b, f.reason), '}')
	}
	return append(b, "]}"...)
}

// redrive makes dead letters pending again. If a dead letter has blocked other events with its ordering key, it is
// delivered before them.
//
// After a backward seek, some dead letters may lie beyond the cursor. They are left out, because the cursor will reach
// their events anyway.
func (m *deliveryMachine) redrive(tx *core.Tx, o redriveOp) ([]byte, error) {
	s, err := mustSubscription(tx, o.name)
	if err != nil {
		return nil, err
	}
	g, ok, err := getProgress(tx, s.generation)
	if err == nil && !ok {
		err = fmt.Errorf("%w: no progress of generation %d", errRow, s.generation)
	}
	if err != nil {
		return nil, err
	}
	g.name = bytes.Clone(g.name) // Copy the name, because it points into a row that is about to change.
	positions, err := redrivable(tx, s.id, g.cursor, o.positions)
	if err != nil || len(positions) == 0 {
		return redriven(0), err
	}
	for _, p := range positions {
		if err := keepRecipe(tx, &s, p); err != nil {
			return nil, err
		}
		deleteDead(tx, s.id, p)
		if err := clearUnanswered(tx, s.id, p); err != nil {
			return nil, err
		}
		key, err := takeBarrier(tx, s.generation, p)
		if err != nil {
			return nil, err
		}
		if err := putPending(tx, s.generation, p, &pending{key: key}); err != nil {
			return nil, err
		}
		if err := lowerPin(tx, s.generation, &g, p); err != nil {
			return nil, err
		}
		tx.Note(noteReady{s.generation, p, key})
	}
	putProgress(tx, s.generation, &g)
	return redriven(len(positions)), nil
}

// redrivable selects the dead letters to redrive, and returns at most maxRedrive distinct positions. It ignores dead
// letters beyond the cursor. If the caller lists positions, it selects only from that list.
func redrivable(tx *core.Tx, id uint64, cursor event.Position, wanted []event.Position) ([]event.Position, error) {
	var list []event.Position
	if len(wanted) == 0 {
		it := tx.Scan(eventKey(kindDead, id, 0), eventKey(kindDead, id, cursor+1), false)
		defer it.Close()
		for len(list) < maxRedrive && it.Next() {
			list = append(list, positionOf(it.Key()))
		}
		return list, it.Err()
	}
	seen := map[event.Position]bool{}
	for _, p := range wanted {
		if p > cursor || seen[p] {
			continue
		}
		seen[p] = true
		row, err := tx.Get(eventKey(kindDead, id, p))
		if err != nil {
			return nil, err
		}
		if row != nil {
			list = append(list, p)
		}
	}
	return list, nil
}

// lastDead returns the position of a subscription's newest dead letter, or 0 if it has none after the given position.
func lastDead(tx *core.Tx, id uint64, beyond event.Position) (event.Position, error) {
	it := tx.Scan(eventKey(kindDead, id, beyond+1), eventsEnd(kindDead, id), true)
	defer it.Close()
	if it.Next() {
		return positionOf(it.Key()), nil
	}
	return 0, it.Err()
}

func redriven(count int) []byte {
	return wire.AppendMessage(nil, 5, wire.AppendUint(nil, 1, uint64(count)))
}
