package core

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/store"
)

// EndStreams purges streams of a state machine and deletes their rows. Each stream's name is the given prefix, followed
// by a number. Up to the given position, the machine must need no event of any stream with that prefix.
//
// Purges are kept in memory, and a machine may end any number of streams. To limit memory, a retention rule without an
// age deletes all these events up to that position, and replaces their purges. If the number of purges still reaches
// half of maxPurges, the events stay until that rule reaches them.
//
// A stream whose name has the prefix but no number belongs to a user. While such a stream exists, the rule deletes no
// further events.
//
// From feature.SpareOldStreams on, the rule deletes only the machine's event types. Their prefix is the stream prefix
// with slashes replaced by dots. So the rule keeps the events that users appended before the prefix was reserved.
//
// EndStreams cannot be rolled back, so call it only from a timer.
func (t *Tx) EndStreams(prefix string, unneeded event.Position, streams ...string) error {
	c := t.applier
	if others, err := t.hasUnnumbered(prefix); err != nil {
		return err
	} else if others {
		unneeded = 0
	}
	for _, name := range streams {
		stream, err := c.heads.Get([]byte(name))
		if err != nil {
			return err
		}
		if stream.Revision == 0 {
			continue
		}
		if stream.Position > unneeded && stream.Position >= t.First() && c.purges.Len() < maxPurges/2 {
			c.purges.Set(name, stream.Position)
			t.putIn(c.tables.Purges, []byte(name), rows.BE8(uint64(stream.Position)))
		}
		c.heads.Drop(stream)
		t.tx.Delete(c.tables.Streams, []byte(name))
	}
	c.retentionChanged = true
	return t.endUpTo(prefix, min(unneeded, c.meta.Mark.Last))
}

// hasUnnumbered reports whether any stream's name has the prefix without a digit from 1 to 9 after it. Such a stream
// belongs to a user, not to a state machine.
func (t *Tx) hasUnnumbered(prefix string) (bool, error) {
	// Streams created in this batch of Raft entries are not in the table yet. Check them too, because nodes batch
	// entries differently and must all get the same result.
	for _, h := range t.applier.heads.Changed() {
		if rest, ok := strings.CutPrefix(h.Name, prefix); ok && h.Revision > 0 && (rest < "1" || rest[0] > '9') {
			return true, nil
		}
	}
	for _, span := range [...][2][]byte{{[]byte(prefix), []byte(prefix + "1")}, {rows.PrefixEnd(prefix + "9"), rows.PrefixEnd(prefix)}} {
		it := t.tx.Scan(t.applier.tables.Streams, span[0], span[1], false)
		found, err := it.Next(), it.Err()
		it.Close()
		if found || err != nil {
			return found, err
		}
	}
	return false, nil
}

// endUpTo deletes the events of the streams with a prefix, up to the given position. It does so by updating the
// retention rule for that prefix.
func (t *Tx) endUpTo(prefix string, through event.Position) error {
	c := t.applier
	rule := Rule{StreamPrefix: prefix}
	if t.Feature() >= feature.SpareOldStreams {
		rule.TypePrefix = strings.ReplaceAll(prefix, "/", ".")
	}
	row, err := t.tx.Get(c.tables.Settings, rule.key())
	if err == nil && row != nil {
		rule, err = decodeRule(rule.key(), row)
	}
	if err != nil {
		return fmt.Errorf("read rule of retention: %w", err)
	}
	if through <= rule.Through || through < c.meta.Mark.First {
		return nil
	}
	rule.Through = through
	t.putIn(c.tables.Settings, rule.key(), rule.row())
	c.purges.SetRule(rule.ended())
	var replaced [][]byte
	it := t.tx.Scan(c.tables.Purges, []byte(prefix), rows.PrefixEnd(prefix), false)
	for it.Next() {
		if c.purges.Through(string(it.Key())) <= rule.Through {
			replaced = append(replaced, bytes.Clone(it.Key()))
		}
	}
	err = it.Err()
	it.Close()
	for _, name := range replaced {
		if rule.TypePrefix != "" {
			stream, err := c.heads.Get(name)
			if err != nil {
				return err
			}
			if stream.Revision > 0 {
				continue // keep the purge: the stream still exists, and may have a user's events
			}
		}
		c.purges.Unset(string(name))
		t.deleteIn(c.tables.Purges, name)
	}
	return err
}

func (t *Tx) putIn(table store.Table, key, value []byte) {
	t.applier.hash.Row(table, key, value, false)
	t.tx.Put(table, key, value)
}

func (t *Tx) deleteIn(table store.Table, key []byte) {
	t.applier.hash.Row(table, key, nil, true)
	t.tx.Delete(table, key)
}
