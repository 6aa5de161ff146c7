package deliveries

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/routerop"
	"github.com/edri-io/edri/router/internal/rows"
	"github.com/edri-io/edri/router/internal/subconfig"
)

// Release ends the protection of old events from retention. It applies to a subscription, dead letter or request that
// has exceeded its age or size limit. If a subscription loses events, release appends an event that says so. The rows
// of dead letters and requests are kept.
func (m *Machine) Release(tx *core.Tx, o routerop.Release) ([]byte, error) {
	for _, p := range o.Pinned {
		if p.ID == 0 {
			tx.Unpin(p.Position, rows.RequestPin())
		} else {
			tx.Unpin(p.Position, rows.DeadPin(p.ID))
		}
	}
	g, ok, err := rows.GetProgress(tx, o.Generation)
	if !ok || err != nil {
		return nil, err
	}
	g.Name = bytes.Clone(g.Name) // Copy the name, because it points into a row that is about to change.
	was := g
	// First update g.Pin, the oldest position that is protected from retention. Its event may be finished by now.
	if err := rows.MovePin(tx, o.Generation, &g); err != nil {
		return nil, err
	}
	before := min(o.Before, tx.Position()+1)
	if g.Pin != 0 && g.Pin < before {
		err = m.lose(tx, &o, &g, before)
	}
	if err == nil && g.Pin != was.Pin {
		rows.PutProgress(tx, o.Generation, &g)
	}
	return nil, err
}

// lose drops a subscription's pending events before a position, so that retention can delete them. It examines only a
// limited number of rows, so another call may be needed.
func (m *Machine) lose(tx *core.Tx, o *routerop.Release, g *rows.Progress, before event.Position) error {
	generation, from := o.Generation, g.Pin
	list, end, err := rows.PendingBetween(tx, generation, from, before, min(o.Limit, routerop.MaxRelease))
	if err != nil || end == from {
		return err
	}
	if len(list) > 0 || end > g.Cursor+1 {
		if err := m.announceLost(tx, o, g, end-1, list); err != nil {
			return fmt.Errorf("append what is lost: %w", routerop.Fatal(err))
		}
		for _, position := range list {
			if err := m.loseOne(tx, generation, g, position); err != nil {
				return err
			}
		}
		g.ExpectLateAcks(tx, end-1)
		tx.Note(note.Lost{Generation: generation, From: from, To: end - 1})
	}
	g.Cursor = max(g.Cursor, end-1)
	if g.Cursor >= g.LastOldDead {
		g.LastOldDead = 0
	}
	// The subscription no longer needs the events before the position `end`, so let retention delete them.
	tx.Unpin(from, rows.GenerationPin(generation))
	if g.Pin, err = rows.Pin(tx, end, rows.GenerationPin(generation)); err != nil {
		return err
	}
	return rows.MovePin(tx, generation, g)
}

// loseOne marks a pending event as finished, so that retention can delete it. The event that reports this loss takes
// the place of the acknowledgement.
func (m *Machine) loseOne(tx *core.Tx, generation uint64, g *rows.Progress, position event.Position) error {
	p, ok, err := rows.GetPending(tx, generation, position)
	if !ok || err != nil {
		return err
	}
	c := &pendingUpdate{Machine: m, tx: tx, generation: generation, position: position, pending: p}
	return c.end(g.Trimmed)
}

// announceLost records and reports that a subscription has lost events to retention. The lost range runs from the oldest
// protected position (g.Pin) to the given position.
func (m *Machine) announceLost(tx *core.Tx, o *routerop.Release, g *rows.Progress, to event.Position, pending []event.Position) error {
	s, err := rows.OwnSubscription(tx, g.Name)
	if err != nil {
		return err
	}
	config, err := subconfig.Applied(g.Name, s.Config)
	if err != nil {
		return err
	}
	if err := recordLoss(tx, s.ID, &config, core.ByRetention, false, releasedEvents(o, pending, g.Cursor, to)); err != nil {
		return err
	}
	return announce(tx, &config, rows.LostType, lostData(config.Name, o.Generation, g, to, len(pending)))
}

// lostData returns the JSON data of the event which reports that a subscription lost events to retention. The JSON is
// written by hand, so that all nodes produce the same bytes.
func lostData(name string, generation uint64, g *rows.Progress, to event.Position, count int) []byte {
	b := append([]byte(nil), `{"subscription":`...)
	b = event.AppendQuoted(b, name)
	for _, f := range []struct {
		name  string
		value uint64
	}{
		{"generation", generation}, {"from", uint64(g.Pin)}, {"to", uint64(to)},
		{"cursor", uint64(g.Cursor)},
	} {
		b = append(append(append(b, `,"`...), f.name...), `":"`...)
		b = append(strconv.AppendUint(b, f.value, 10), '"')
	}
	b = strconv.AppendUint(append(b, `,"pending":`...), uint64(count), 10)
	return append(b, '}')
}
