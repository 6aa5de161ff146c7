package deliveries

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strconv"
	"time"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/router/internal/effectid"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/requests"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// giveUpAs makes the event a dead letter of the subscription with the given name.
func (c *pendingUpdate) giveUpAs(name []byte) error {
	s, err := rows.OwnSubscription(c.tx, name)
	if err != nil {
		return err
	}
	config, err := subconfig.Applied(name, s.Config)
	if err != nil {
		return err
	}
	return c.giveUp(&config, s.ID, s.Linked)
}

// giveUp moves an event to the dead letters.
func (c *pendingUpdate) giveUp(config *event.Subscription, id uint64, linked bool) error {
	c.cancel()
	if err := c.announce(config); err != nil {
		return fmt.Errorf("append a dead letter: %w", routerop.Fatal(err))
	}
	kept, err := effectid.GetRecipe(c.tx, c.generation, c.position)
	if err != nil {
		return err
	}
	d := rows.Dead{Generation: c.generation, Stamp: c.tx.Stamp(), Failures: c.pending.Failures, Recipe: kept}
	if err := rows.PutDead(c.tx, id, c.position, &d); err != nil {
		return fmt.Errorf("keep a dead letter: %w", routerop.Fatal(err))
	}
	if err := rows.DeletePending(c.tx, c.generation, c.position); err != nil {
		return err
	}
	c.tx.Note(note.Done{Generation: c.generation, Position: c.position, Verb: c.verb, Dead: true, Barrier: c.putBarrier(config)})
	if err := requests.MarkUnanswered(c.tx, id, c.position, linked && c.verb != routerop.VerbPark); err != nil {
		return fmt.Errorf("keep that a request was given up: %w", routerop.Fatal(err))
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
	err = announce(c.tx, config, rows.DeadType, c.deadData(config.Name))
	if c.tx.Position() > before {
		c.requests.PurgeWith(c.tx, c.position, c.tx.Position())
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
	for i, f := range c.pending.Failures.All() {
		if i > 0 {
			b = append(b, ',')
		}
		b = append(b, `{"stamp":"`...)
		b = time.Unix(0, f.Stamp).UTC().AppendFormat(b, time.RFC3339Nano)
		b = append(b, `","reason":`...)
		b = append(event.AppendQuoted(b, f.Reason), '}')
	}
	return append(b, "]}"...)
}

// Redrive makes dead letters pending again. If a dead letter has blocked other events with its ordering key, it is
// delivered before them.
//
// After a backward seek, some dead letters may lie beyond the cursor. They are left out, because the cursor will reach
// their events anyway.
func (m *Machine) Redrive(tx *core.Tx, o routerop.Redrive) ([]byte, error) {
	s, err := rows.MustSubscription(tx, o.Name)
	if err != nil {
		return nil, err
	}
	g, ok, err := rows.GetProgress(tx, s.Generation)
	if err == nil && !ok {
		err = fmt.Errorf("%w: no progress of generation %d", rows.ErrCorrupt, s.Generation)
	}
	if err != nil {
		return nil, err
	}
	g.Name = bytes.Clone(g.Name) // Copy the name, because it points into a row that is about to change.
	positions, err := redrivable(tx, s.ID, g.Cursor, o.Positions)
	if err != nil || len(positions) == 0 {
		return redriven(0), err
	}
	for _, p := range positions {
		if err := effectid.KeepRecipe(tx, &s, p); err != nil {
			return nil, err
		}
		rows.DeleteDead(tx, s.ID, p)
		if err := requests.ClearUnanswered(tx, s.ID, p); err != nil {
			return nil, err
		}
		key, err := rows.TakeBarrier(tx, s.Generation, p)
		if err != nil {
			return nil, err
		}
		if err := rows.PutPending(tx, s.Generation, p, &rows.Pending{Key: key}); err != nil {
			return nil, err
		}
		if err := rows.LowerPin(tx, s.Generation, &g, p); err != nil {
			return nil, err
		}
		tx.Note(note.Ready{Generation: s.Generation, Position: p, Key: key})
	}
	rows.PutProgress(tx, s.Generation, &g)
	return redriven(len(positions)), nil
}

// redrivable selects the dead letters to redrive, and returns at most routerop.MaxRedrive distinct positions. It ignores dead
// letters beyond the cursor. If the caller lists positions, it selects only from that list.
func redrivable(tx *core.Tx, id uint64, cursor event.Position, wanted []event.Position) ([]event.Position, error) {
	var list []event.Position
	if len(wanted) == 0 {
		it := tx.Scan(rows.EventKey(rows.KindDead, id, 0), rows.EventKey(rows.KindDead, id, cursor+1), false)
		defer it.Close()
		for len(list) < routerop.MaxRedrive && it.Next() {
			list = append(list, rows.PositionOf(it.Key()))
		}
		return list, it.Err()
	}
	seen := map[event.Position]bool{}
	for _, p := range wanted {
		if p > cursor || seen[p] {
			continue
		}
		seen[p] = true
		row, err := tx.Get(rows.EventKey(rows.KindDead, id, p))
		if err != nil {
			return nil, err
		}
		if row != nil {
			list = append(list, p)
		}
	}
	return list, nil
}

func redriven(count int) []byte {
	return wire.AppendMessage(nil, 5, wire.AppendUint(nil, 1, uint64(count)))
}

// putBarrier stores a barrier, which makes later events with the same ordering key wait behind a new dead letter. It
// returns the hash of that key, or 0 if the event needs no barrier.
func (c *pendingUpdate) putBarrier(config *event.Subscription) uint64 {
	key := c.pending.Key
	if key == 0 || config.OnDead != event.OnDeadHold {
		return 0
	}
	c.tx.Put(rows.EventKey(rows.KindBarrier, c.generation, c.position), binary.BigEndian.AppendUint64(nil, key))
	return key
}
