package router

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxRelease limits the work of one operation that unblocks retention. The operation examines at most this many event
// rows, and covers at most this many dead letters and requests.
const maxRelease = 1000

// release ends the protection of old events from retention. It applies to a subscription, dead letter or request that
// has exceeded its age or size limit. If a subscription loses events, release appends an event that says so. The rows
// of dead letters and requests are kept.
func (m *deliveryMachine) release(tx *core.Tx, o releaseOp) ([]byte, error) {
	for _, p := range o.pinned {
		if p.id == 0 {
			tx.Unpin(p.position, requestPin())
		} else {
			tx.Unpin(p.position, deadPin(p.id))
		}
	}
	g, ok, err := getProgress(tx, o.generation)
	if !ok || err != nil {
		return nil, err
	}
	g.name = bytes.Clone(g.name) // Copy the name, because it points into a row that is about to change.
	was := g
	// First update g.pin, the oldest position that is protected from retention. Its event may be finished by now.
	if err := movePin(tx, o.generation, &g); err != nil {
		return nil, err
	}
	before := min(o.before, tx.Position()+1)
	if g.pin != 0 && g.pin < before {
		err = m.lose(tx, &o, &g, before)
	}
	if err == nil && g.pin != was.pin {
		putProgress(tx, o.generation, &g)
	}
	return nil, err
}

// lose drops a subscription's pending events before a position, so that retention can delete them. It examines only a
// limited number of rows, so another call may be needed.
func (m *deliveryMachine) lose(tx *core.Tx, o *releaseOp, g *progress, before event.Position) error {
	generation, from := o.generation, g.pin
	list, end, err := pendingBetween(tx, generation, from, before, min(o.limit, maxRelease))
	if err != nil || end == from {
		return err
	}
	if len(list) > 0 || end > g.cursor+1 {
		if err := m.announceLost(tx, o, g, end-1, list); err != nil {
			return fmt.Errorf("append what is lost: %w", fatalError{err})
		}
		for _, position := range list {
			if err := m.loseOne(tx, generation, g, position); err != nil {
				return err
			}
		}
		g.expectLateAcks(tx, end-1)
		tx.Note(noteLost{generation, from, end - 1})
	}
	g.cursor = max(g.cursor, end-1)
	if g.cursor >= g.lastOldDead {
		g.lastOldDead = 0
	}
	// The subscription no longer needs the events before the position `end`, so let retention delete them.
	tx.Unpin(from, generationPin(generation))
	if g.pin, err = pin(tx, end, generationPin(generation)); err != nil {
		return err
	}
	return movePin(tx, generation, g)
}

// pendingBetween returns the pending events in [from, before), and the position at which it stopped. It examines at
// most the given number of rows.
func pendingBetween(tx *core.Tx, generation uint64, from, before event.Position, limit int) (list []event.Position, end event.Position, err error) {
	it := scanEvents(tx, generation, from, before)
	defer it.Close()
	for end = from; limit > 0; limit-- {
		if !it.Next() {
			return list, before, it.Err()
		}
		end = it.position + 1
		if !it.done {
			list = append(list, end-1)
		}
	}
	return list, end, nil
}

// loseOne marks a pending event as finished, so that retention can delete it. The event that reports this loss takes
// the place of the acknowledgement.
func (m *deliveryMachine) loseOne(tx *core.Tx, generation uint64, g *progress, position event.Position) error {
	p, ok, err := getPending(tx, generation, position)
	if !ok || err != nil {
		return err
	}
	c := &pendingUpdate{deliveryMachine: m, tx: tx, generation: generation, position: position, pending: p}
	return c.end(g.trimmed)
}

// announceLost records and reports that a subscription has lost events to retention. The lost range runs from the oldest
// protected position (g.pin) to the given position.
func (m *deliveryMachine) announceLost(tx *core.Tx, o *releaseOp, g *progress, to event.Position, pending []event.Position) error {
	s, err := ownSubscription(tx, g.name)
	if err != nil {
		return err
	}
	config, err := appliedConfig(g.name, s.config)
	if err != nil {
		return err
	}
	if err := recordLoss(tx, s.id, &config, core.ByRetention, false, releasedEvents(o, pending, g.cursor, to)); err != nil {
		return err
	}
	return announce(tx, &config, lostType, lostData(config.Name, o.generation, g, to, len(pending)))
}

// lostData returns the JSON data of the event which reports that a subscription lost events to retention. The JSON is
// written by hand, so that all nodes produce the same bytes.
func lostData(name string, generation uint64, g *progress, to event.Position, count int) []byte {
	b := append([]byte(nil), `{"subscription":`...)
	b = event.AppendQuoted(b, name)
	for _, f := range []struct {
		name  string
		value uint64
	}{
		{"generation", generation}, {"from", uint64(g.pin)}, {"to", uint64(to)},
		{"cursor", uint64(g.cursor)},
	} {
		b = append(append(append(b, `,"`...), f.name...), `":"`...)
		b = append(strconv.AppendUint(b, f.value, 10), '"')
	}
	b = strconv.AppendUint(append(b, `,"pending":`...), uint64(count), 10)
	return append(b, '}')
}
