package core

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
)

// A deleted event leaves the disks with its type. A search for events of a type must still know whether it has missed
// any. So since feature.NarrowRunHolds, the table "settings" has the last deleted position of each type. The stored
// layouts are (BE8 means 8 bytes, big-endian):
//
//	"gone" | 0 | type | 0 | 'r' | the rule's prefix of streams -> BE8 position
//	"gone" | 0 | type | 0 | 'p'                                -> BE8 position; see Tx.NotePurged
//
// The empty type stands for a step of a rule whose types are not known.

const (
	deletedKeys   = "gone\x00"
	deletedByRule = "r"
	deletedSingly = "p"

	// A step of a rule reads the events that it deletes. The rules of a commit share these limits equally.
	maxStepEvents = 250_000
	maxStepBytes  = 128 << 20
	maxStepTypes  = 4000
)

// LastOfTypes has the last position of each event type among some events.
type LastOfTypes map[string]event.Position

// Add notes an event.
func (l LastOfTypes) Add(r *log.Record) {
	typ := string(event.ScanNames(r.Event).Type)
	l[typ] = max(l[typ], r.Position)
}

// Encode returns the list for Tx.NotePurged. Its layout is: text type | uvarint position | …
func (l LastOfTypes) Encode() (list []byte) {
	for _, typ := range slices.Sorted(maps.Keys(l)) {
		list = binary.AppendUvarint(wire.AppendText(list, typ), uint64(l[typ]))
	}
	return list
}

// NotePurged remembers the types of events that are purged singly, for View.DeletedOfType.
func (t *Tx) NotePurged(types []byte) error {
	return noteDeleted(rows.NewTable(t.tx, &t.applier.hash, t.applier.tables.Settings), deletedSingly, types, t.Position())
}

// noteDeleted stores an encoded LastOfTypes. No position counts as higher than through.
func noteDeleted(settings rows.Table, cause string, types []byte, through event.Position) error {
	r := wire.ReadRow(types)
	for r.More() {
		key := []byte(deletedKeys + string(r.Text()) + "\x00" + cause)
		last := min(r.Uvarint(), uint64(through))
		row, err := settings.Get(key)
		if err != nil {
			return fmt.Errorf("read deleted types: %w", err)
		}
		if len(row) != 8 || rows.Uint64(row) < last {
			settings.Put(key, rows.BE8(last))
		}
	}
	return r.Done(ErrUndecodable, "deleted types")
}

// noteRuled stores the types that a step of a rule has deleted. The list is field 3 of pass_rules, whose layout is:
// texts: prefix of streams, prefix of types, LastOfTypes | …
func (c *applier) noteRuled(step Deletion, list []byte) error {
	if c.meta.Feature < feature.NarrowRunHolds {
		return nil
	}
	types := LastOfTypes{"": step.To}.Encode()
	r := wire.ReadRow(list)
	for r.More() {
		streamPrefix, typePrefix, its := string(r.Text()), string(r.Text()), r.Text()
		if streamPrefix == step.StreamPrefix && typePrefix == step.TypePrefix {
			types = its
		}
	}
	if err := r.Done(ErrUndecodable, "types of pass_rules"); err != nil {
		return err
	}
	return noteDeleted(c.table(c.tables.Settings), deletedByRule+step.StreamPrefix, types, step.To)
}

// forgetDeletedTypes deletes the rows below the journal's first position. A search from there fails without them.
func (c *applier) forgetDeletedTypes(first event.Position) error {
	var keys [][]byte
	it := c.tx.Scan(c.tables.Settings, []byte(deletedKeys), rows.PrefixEnd(deletedKeys), false)
	for it.Next() {
		if len(it.Value()) == 8 && rows.Uint64(it.Value()) < uint64(first) {
			keys = append(keys, bytes.Clone(it.Key()))
		}
	}
	it.Close()
	for _, key := range keys {
		c.table(c.tables.Settings).Delete(key)
	}
	return it.Err()
}

// typesOfSteps returns the list for noteRuled. It lowers the Through of a rule that has too much to read.
func (v *View) typesOfSteps(due []Rule) (list []byte, _ error) {
	if v.Feature < feature.NarrowRunHolds {
		return nil, nil
	}
	for i := range due {
		types, err := v.typesOfStep(&due[i], len(due))
		if err != nil {
			return nil, fmt.Errorf("find the types that a rule deletes: %w", err)
		}
		list = wire.AppendText(wire.AppendText(wire.AppendText(list, due[i].StreamPrefix), due[i].TypePrefix), types.Encode())
	}
	return list, nil
}

func (v *View) typesOfStep(rule *Rule, shares int) (LastOfTypes, error) {
	since, err := v.LastBeforeNarrowHolds()
	if err != nil {
		return nil, err
	}
	q := rule.deletion(0).Query()
	q.From = max(v.journal.Begin(q), since+1)
	if q.From > q.To {
		return nil, nil
	}
	types, events, size := LastOfTypes{}, 0, 0
	r := v.journal.Read(q)
	defer r.Close()
	for ; r.Next(); events++ {
		record := r.Record()
		if events == maxStepEvents/shares || size >= maxStepBytes/shares || len(types) == maxStepTypes/shares {
			rule.Through = record.Position - 1
			break
		}
		types.Add(&record)
		size += len(record.Event)
	}
	return types, r.Err()
}

// DeletedOfType has the last positions at which events of one type were deleted. 0 means that none was.
type DeletedOfType struct {
	// Ruled is that of the rules. Up to Unknown, rules may have deleted further events.
	Ruled, Unknown event.Position
	// Purged is that of Tx.NotePurged, in any stream. Stream is how far the query's stream, if it has one, is purged.
	Purged, Stream event.Position
}

// DeletedOfType says how far the events of a type were deleted in the streams of a query.
func (v *View) DeletedOfType(typ string, q log.Query) (d DeletedOfType, err error) {
	if d.Unknown, err = v.LastBeforeNarrowHolds(); err != nil {
		return d, err
	}
	if v.Feature < feature.NarrowRunHolds {
		d.Unknown = v.Mark.Last
	}
	if d.Ruled, d.Purged, err = v.lastDeleted(typ, q); err != nil {
		return d, err
	}
	unknown, _, err := v.lastDeleted("", q)
	d.Unknown, d.Stream = max(d.Unknown, unknown), v.journal.PurgedThrough(q.Stream)
	return d, err
}

func (v *View) lastDeleted(typ string, q log.Query) (ruled, purged event.Position, _ error) {
	prefix := deletedKeys + typ + "\x00"
	it := v.state.Scan(v.tables.Settings, []byte(prefix), rows.PrefixEnd(prefix), false)
	defer it.Close()
	for it.Next() {
		if len(it.Value()) != 8 {
			return 0, 0, fmt.Errorf("%w: deleted type %q: %x", rows.ErrCorrupt, it.Key(), it.Value())
		}
		last := event.Position(rows.Uint64(it.Value()))
		streams, byRule := bytes.CutPrefix(it.Key()[len(prefix):], []byte(deletedByRule))
		if !byRule {
			purged = last
		} else if _, overlap := q.Within(log.Query{StreamPrefix: string(streams)}); overlap {
			ruled = max(ruled, last)
		}
	}
	return ruled, purged, it.Err()
}

// lastBeforeNarrowHoldsKey is a row of the table "meta". It is absent if the journal was empty.
var lastBeforeNarrowHoldsKey = []byte("before narrow holds")

// LastBeforeNarrowHolds returns the journal's last position before the cluster reached feature.NarrowRunHolds.
func (v *View) LastBeforeNarrowHolds() (event.Position, error) {
	return parseLastBeforeIDs(v.state.Get(v.tables.Meta, lastBeforeNarrowHoldsKey))
}

// keepEarlierPromises notes what a cluster with events goes on keeping after its upgrade: the data of deleted runs, and
// all events since the start of its open runs. Call it before raising the feature level.
func (c *applier) keepEarlierPromises(level uint32) error {
	last := c.meta.Mark.Last
	if last == 0 || c.meta.Feature >= feature.NarrowRunHolds || level < feature.NarrowRunHolds {
		return nil
	}
	c.table(c.tables.Meta).Put(lastBeforeNarrowHoldsKey, rows.BE8(uint64(last)))
	// A new cluster may record its own setup before all members have reported their level.
	audit, err := c.heads.Get([]byte(event.AuditStream))
	if err == nil && uint64(audit.Revision) < uint64(last) {
		c.table(c.tables.Settings).Put([]byte(SettingKeepRunHistory), rows.BE8(1))
	}
	return err
}
