package router

import (
	"bytes"
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
)

// maxRelease is how many rows of events one operation looks at, and how many pins of
// dead letters and requests it ends.
const maxRelease = 1000

// release executes release: it ends pins that have held retention back for longer than they
// may. An event announces the events that a subscription loses. Dead letters and requests
// stay: only their events may go.
func (m *Machine) release(tx *core.Tx, o releaseOp) ([]byte, error) {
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
	g.name = bytes.Clone(g.name) // the row changes
	was := g
	// It may need less than it has pinned.
	if err := movePin(tx, o.generation, &g); err != nil {
		return nil, err
	}
	before := min(o.before, tx.Position()+1)
	if g.pin != 0 && g.pin < before {
		err = m.lose(tx, o.generation, &g, before, min(o.limit, maxRelease))
	}
	if err == nil && g.pin != was.pin {
		putProgress(tx, o.generation, &g)
	}
	return nil, err
}

// lose moves the pin of a generation up to a position, and ends the pending events before
// it. It looks at no more than limit rows: then it may be asked again.
func (m *Machine) lose(tx *core.Tx, generation uint64, g *progress, before event.Position, limit int) error {
	from := g.pin
	list, end, err := pendingBetween(tx, generation, from, before, limit)
	if err != nil || end == from {
		return err
	}
	if len(list) > 0 || end > g.cursor+1 {
		if err := m.announceLost(tx, generation, g, end-1, len(list)); err != nil {
			return fmt.Errorf("append what is lost: %w", unforeseen{err})
		}
		for _, position := range list {
			if err := m.loseOne(tx, generation, g, position); err != nil {
				return err
			}
		}
		tx.Note(noteLost{generation, from, end - 1})
	}
	if g.cursor = max(g.cursor, end-1); g.cursor >= g.relics {
		g.relics = 0
	}
	// Up to here nothing is needed any more.
	tx.Unpin(from, generationPin(generation))
	if g.pin, err = pin(tx, end, generationPin(generation)); err != nil {
		return err
	}
	return movePin(tx, generation, g)
}

// pendingBetween returns the events in [from, before) that are pending, looking at no
// more rows than it is told, and where it stopped.
func pendingBetween(tx *core.Tx, generation uint64, from, before event.Position, rows int) (list []event.Position, end event.Position, err error) {
	it := scanEvents(tx, generation, from, before)
	defer it.Close()
	for end = from; rows > 0; rows-- {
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

// loseOne ends an event as if it were done by the event that says that it is lost.
func (m *Machine) loseOne(tx *core.Tx, generation uint64, g *progress, position event.Position) error {
	p, ok, err := getPending(tx, generation, position)
	if !ok || err != nil {
		return err
	}
	c := &claim{Machine: m, tx: tx, generation: generation, position: position, pending: p}
	return c.end(g.trimmed)
}

// announceLost appends the event that announces the lost events of a subscription, from its
// pin up to a position.
func (m *Machine) announceLost(tx *core.Tx, generation uint64, g *progress, to event.Position, count int) error {
	s, err := ownSubscription(tx, g.name)
	if err != nil {
		return err
	}
	config, err := appliedConfig(g.name, s.config)
	if err != nil {
		return err
	}
	return announce(tx, &config, lostType, lostData(config.Name, generation, g, to, count))
}

// lostData is the data of the event, written to the byte for the same reason as that of
// a dead letter.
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
