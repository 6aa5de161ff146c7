package core

import (
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
)

// Single events are purged by their positions. Memory has them as bitmaps (log.Block), and so has the table "purges"
// since feature.PurgeBlocks. No stream's name begins with one of these first bytes, which are not UTF-8. The stored
// layouts are (BE8 means 8 bytes, big-endian):
//
//	0xfe | BE8 first position of a block -> BE8 word | …
//	0xff | BE8 position -> BE8 position                      (below feature.PurgeBlocks)
const (
	purgedBlockKind = 0xfe
	purgedEventKind = 0xff
)

// MaxPurgeList is how many positions View.PurgeList takes.
const MaxPurgeList = 10_000

func purgedKey(kind byte, p event.Position) []byte {
	return binary.BigEndian.AppendUint64([]byte{kind}, uint64(p))
}

// PurgeEvents hides single events from all reads, and lets the nodes remove them from their disks. It tells no reader.
// It cannot be rolled back, so call it only from a timer, or from an operation that is alone in its commit and cannot
// fail.
func (t *Tx) PurgeEvents(positions ...event.Position) {
	c := t.applier
	var blocks []event.Position
	for _, p := range positions {
		if p < t.First() || c.purges.HasEvent(p) {
			continue
		}
		c.purges.SetEvent(p)
		c.retentionChanged = true
		if t.Feature() < feature.PurgeBlocks {
			t.putIn(c.tables.Purges, purgedKey(purgedEventKind, p), rows.BE8(uint64(p)))
		} else {
			blocks = append(blocks, log.BlockOf(p))
		}
	}
	slices.Sort(blocks)
	for _, first := range slices.Compact(blocks) {
		row := make([]byte, 0, log.BlockPositions/8)
		for _, word := range c.purges.Block(first) {
			row = binary.BigEndian.AppendUint64(row, word)
		}
		t.putIn(c.tables.Purges, purgedKey(purgedBlockKind, first), row)
	}
}

// IsPurgedEvent reports whether PurgeEvents has hidden the event at p. It returns false once retention has
// deleted that position.
func (t *Tx) IsPurgedEvent(p event.Position) bool { return t.applier.purges.HasEvent(p) }

// MarkPurged records in a stream's row that all its events up to a position are purged, as a purge of the stream does.
// Call it after PurgeEvents has hidden them. It cannot be rolled back either.
func (t *Tx) MarkPurged(stream string, through event.Position) error {
	head, err := t.applier.heads.Get([]byte(stream))
	if err == nil && head.Revision != 0 {
		t.applier.heads.Purge(head, min(through, head.Position))
	}
	return err
}

// PurgeList encodes up to MaxPurgeList positions for Tx.PurgeListed, together with the readers that still need these
// events. It also returns these readers, and the same errors as View.Losses. The list's layout is:
//
//	1: uvarint distance from the position before | …     4: the readers, see losses_notify.go
func (v *View) PurgeList(positions []event.Position) (list []byte, losses []Loss, err error) {
	if len(positions) > MaxPurgeList {
		return nil, nil, fmt.Errorf("purge %d events at once: the limit is %d", len(positions), MaxPurgeList)
	}
	if len(positions) == 0 {
		return nil, nil, nil
	}
	d := SingleEvents(positions)
	d.Only = slices.Compact(d.Only)
	var distances []byte
	last := event.Position(0)
	for _, p := range d.Only {
		distances, last = binary.AppendUvarint(distances, uint64(p-last)), p
	}
	p, err := v.plan(0, wire.AppendBytes(nil, 1, distances), d)
	return p.body, p.Losses, err
}

// PurgeListed purges the events of a View.PurgeList, and tells the readers that still need them. Like PurgeEvents, it
// cannot be rolled back.
func (t *Tx) PurgeListed(list []byte) error {
	var distances, losses []byte
	f := wire.Walk(list)
	for f.Next() {
		switch f.Number {
		case 1:
			f.SetBytes(&distances)
		case 4:
			f.SetBytes(&losses)
		default:
			f.Unknown()
		}
	}
	if err := f.Err(); err != nil {
		return fmt.Errorf("%w: list of purged events: %w", ErrUndecodable, err)
	}
	var positions []event.Position
	r := wire.ReadRow(distances)
	for last := event.Position(0); r.More(); positions = append(positions, last) {
		last += event.Position(r.Uvarint())
	}
	if err := r.Done(ErrUndecodable, "list of purged events"); err != nil {
		return err
	}
	t.PurgeEvents(positions...)
	return t.TellLosses(SingleEvents(positions), losses)
}

// Related names single events whose dependents are sought, such as the reports about them as dead letters.
type Related struct {
	Events []event.Position
	// Unanswered are the requests among them whose responses are sought too.
	Unanswered []event.Position
	// Thorough also finds responses that lack their request's correlation id. That may take long.
	Thorough bool
	// Streams are names of streams, and each name includes the streams below it. The dependents of their deleted events are sought too.
	Streams []string
}

// DependentsOf is like Dependents, for single events. It returns the positions of the events that go with them.
func (v *View) DependentsOf(r Related) (all []event.Position, _ error) {
	for _, machine := range v.mux.machines {
		if machine.DependentsOf == nil {
			continue
		}
		some, err := machine.DependentsOf(v, r)
		if err != nil {
			return nil, fmt.Errorf("look for events of %s that go with the purge: %w", machine.Name, err)
		}
		all = append(all, some...)
	}
	return all, nil
}

// loadPurgedEvents reads a row of the table "purges" into memory. It reports false for the row of a stream.
func (c *applier) loadPurgedEvents(key, row []byte) bool {
	var b log.Block
	switch {
	case len(key) == 9 && key[0] == purgedEventKind && len(row) == 8:
		c.purges.SetEvent(event.Position(rows.Uint64(row)))
	case len(key) == 9 && key[0] == purgedBlockKind && len(row) == 8*len(b):
		for i := range b {
			b[i] = rows.Uint64(row[8*i:])
		}
		c.purges.AddBlock(event.Position(rows.Uint64(key[1:])), b)
	default:
		return false
	}
	return true
}

// forgetPurgedEvents drops the single events below the journal's new first position.
func (c *applier) forgetPurgedEvents(first event.Position) error {
	c.purges.ForgetEvents(first)
	var keys [][]byte
	for _, end := range [][]byte{purgedKey(purgedBlockKind, log.BlockOf(first)), purgedKey(purgedEventKind, first)} {
		it := c.tx.Scan(c.tables.Purges, end[:1], end, false)
		for it.Next() {
			keys = append(keys, slices.Clone(it.Key()))
		}
		it.Close()
		if err := it.Err(); err != nil {
			return fmt.Errorf("read purges: %w", err)
		}
	}
	for _, key := range keys {
		c.table(c.tables.Purges).Delete(key)
	}
	return nil
}
