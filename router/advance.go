package router

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
)

const (
	// keptDone is how long the router remembers a finished event, measured in positions behind the subscription's
	// cursor. If a member acknowledges the event again within that range, it learns which commit finished the event.
	keptDone = 10_000
	// The router deletes the rows of finished events in batches, once at least trimStep positions are due. To limit the
	// work, one operation examines at most trimStep events, plus two for each new pending event.
	trimStep = 1000
)

// advance moves a subscription's cursor forward. It stores the matching events that the cursor passes as pending.
func (m *deliveryMachine) advance(tx *core.Tx, o advanceOp) ([]byte, error) {
	g, ok, err := getProgress(tx, o.generation)
	if !ok || err != nil || g.cursor != o.from {
		return nil, err
	}
	// Copy the name, because it points into a row that is about to change.
	g.name = append(make([]byte, 0, len(g.name)), g.name...)
	if err := deleteRematchedDead(tx, &g, &o); err != nil {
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

// deleteRematchedDead keeps an event from being both pending and a dead letter. After a backward seek, the cursor
// passes old events again. If the operation makes such an event pending, its dead letter is deleted. Other dead letters
// are kept.
func deleteRematchedDead(tx *core.Tx, g *progress, o *advanceOp) error {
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

// trim deletes the rows of finished events that are far behind the subscription's cursor. It examines at most the given
// number of events. The next call continues where this call stopped.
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
func (m *deliveryMachine) checkpoint(tx *core.Tx, moves []move) ([]byte, error) {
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
