package router

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// keptDone is how far behind a subscription's cursor, in positions, the router keeps the rows of finished events.
	// If a member acknowledges an event twice, the row tells it which commit finished the event first.
	keptDone = 10_000
	// trimStep is the minimum number of positions for which trim deletes the rows of finished events. It also limits
	// the work: one operation examines trimStep events, plus twice the number of events that it adds.
	trimStep = 1000
)

// advance moves a subscription's cursor forward, and stores the matching events up to it as pending.
func (m *Machine) advance(tx *core.Tx, o advanceOp) ([]byte, error) {
	g, ok, err := getProgress(tx, o.generation)
	if !ok || err != nil || g.cursor != o.from {
		return nil, err
	}
	// Copy the name, because it points into a row that is about to change.
	g.name = append(make([]byte, 0, len(g.name)), g.name...)
	if err := g.deleteRematchedDead(tx, &o); err != nil {
		return nil, err
	}
	list, err := o.events()
	if err != nil {
		return nil, leaderOpError("advance", err)
	}
	if err := addPending(tx, o.generation, g.cursor, list); err != nil {
		return nil, err
	}
	g.cursor = o.to
	if err := trim(tx, o.generation, &g, 2*len(list)+trimStep); err != nil {
		return nil, err
	}
	putProgress(tx, o.generation, &g)
	tx.Note(noteAdvanced{o.generation, o.to})
	return nil, nil
}

// events returns the events that the operation makes pending, with the hashes of their ordering keys.
func (o *advanceOp) events() ([]matched, error) {
	list, keys := make([]matched, 0, len(o.positions)), o.keys
	err := unpackPositions(o.positions, o.from, o.to, func(p event.Position) error {
		e := matched{position: p}
		if len(o.keys) > 0 {
			if len(keys) < 8 {
				return fmt.Errorf("%w: fewer keys than positions", wire.ErrMalformed)
			}
			e.key, keys = binary.BigEndian.Uint64(keys), keys[8:]
		}
		list = append(list, e)
		return nil
	})
	if err == nil && len(keys) > 0 {
		err = fmt.Errorf("%w: more keys than positions", wire.ErrMalformed)
	}
	return list, err
}

// deleteRematchedDead deletes the dead letters whose events the operation o makes pending again. This happens after a
// backward seek. An event cannot be both pending and a dead letter. Dead letters that o does not list are kept.
func (g *progress) deleteRematchedDead(tx *core.Tx, o *advanceOp) error {
	if g.lastOldDead == 0 {
		return nil
	}
	s, err := ownSubscription(tx, g.name)
	if err != nil {
		return err
	}
	err = unpackPositions(o.positions, o.from, o.to, func(p event.Position) error {
		if p > g.lastOldDead {
			return nil
		}
		row, err := tx.Get(eventKey(kindDead, s.id, p))
		if row == nil || err != nil {
			return err
		}
		deleteDead(tx, s.id, p)
		return clearUnanswered(tx, s.id, p)
	})
	if err != nil {
		return leaderOpError("advance", err)
	}
	if o.to >= g.lastOldDead {
		g.lastOldDead = 0
	}
	return nil
}

// trim deletes the rows of finished events that are far behind the subscription's cursor. The argument limit caps the
// number of events that it examines. The next call continues where this call stopped.
func trim(tx *core.Tx, generation uint64, g *progress, limit int) error {
	if g.cursor < g.trimmed+keptDone+trimStep {
		return nil
	}
	end := g.cursor - keptDone
	it := scanEvents(tx, generation, g.trimmed, end)
	defer it.Close()
	var done []event.Position
	for ; limit > 0 && it.Next(); limit-- {
		if it.done {
			done = append(done, it.position)
		}
		g.trimmed = it.position + 1
	}
	if err := it.Err(); err != nil {
		return err
	}
	if limit > 0 {
		g.trimmed = end
	}
	return deletePending(tx, generation, done...)
}

// checkpoint moves the cursors of subscriptions over positions that had no matching event. It also lets retention
// delete the events that these subscriptions no longer need.
func (m *Machine) checkpoint(tx *core.Tx, moves []move) ([]byte, error) {
	for _, o := range moves {
		g, ok, err := getProgress(tx, o.generation)
		if err != nil {
			return nil, err
		}
		if !ok || g.cursor != o.from {
			continue
		}
		// Copy the name, because it points into a row that is about to change.
		g.name = append(make([]byte, 0, len(g.name)), g.name...)
		was := g
		g.cursor = o.to
		if o.to >= g.lastOldDead {
			g.lastOldDead = 0
		}
		if err := trim(tx, o.generation, &g, trimStep); err != nil {
			return nil, err
		}
		if err := movePin(tx, o.generation, &g); err != nil {
			return nil, err
		}
		if g.cursor != was.cursor || g.trimmed != was.trimmed || g.pin != was.pin {
			putProgress(tx, o.generation, &g)
		}
		if o.to != o.from {
			tx.Note(noteAdvanced{o.generation, o.to})
		}
	}
	return nil, nil
}
