package core

import (
	"bytes"
	"fmt"
	"strings"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/runoutput"
	"github.com/edri-io/edri/internal/format/wire"
	"github.com/edri-io/edri/log"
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

// A stream's row is kept after its events are deleted, so that its revisions never restart.
//
// The streams of workflow runs are an exception. Retention keeps the events of every existing run. So if the events are
// gone, the run is gone too, and its row is useless. The leader finds and deletes such rows.

// OldRunStreams returns the streams of workflow runs in which retention has deleted every event. It examines up to the
// given number of streams, starting after the given name. It also returns the last name examined, or "" if no streams
// remain.
func (v *View) OldRunStreams(after string, limit int) (old []string, next string, err error) {
	streams, more, err := v.Streams(event.RunStreamPrefix, after, limit)
	for _, s := range streams {
		if s.Position >= v.journal.Begin(eventsOf(s.Name)) {
			continue
		}
		switch kept, err := v.hasOutput(strings.TrimPrefix(s.Name, event.RunStreamPrefix)); {
		case err != nil:
			return nil, "", err
		case !kept:
			old = append(old, s.Name)
		}
	}
	if more {
		next = streams[len(streams)-1].Name
	}
	return old, next, err
}

// hasOutput reports whether the journal still has output from a run with this id. If so, the row of the run's stream
// must stay, because the output refers to that stream's revisions. If the revisions restarted at 1, a later run with
// the same id would show the old output as its own.
func (v *View) hasOutput(id string) (bool, error) {
	s, err := v.Stream(runoutput.StreamPrefix + id)
	if event.CodeOf(err) == event.CodeNotFound {
		return false, nil
	}
	return err == nil && s.Position >= v.journal.Begin(log.Query{Stream: s.Name}), err
}

// eventsOf returns the query with which callers check whether retention has deleted a stream's events.
//
// A stream that was only purged must keep its row. So the query uses the stream's name as a prefix, because purges do
// not move the first position of a prefix query.
func eventsOf(stream string) log.Query { return log.Query{StreamPrefix: stream} }

// DropStreamsCommit returns the commit that deletes the rows of streams that OldRunStreams found.
func DropStreamsCommit(names []string, waiter uint64) []byte {
	var list []byte
	for _, name := range names {
		list = wire.AppendText(list, name)
	}
	return InternalCommit(ops.DropStreams, wire.AppendBytes(nil, 1, list), waiter)
}

func (c *applier) dropStreams(list []byte) error {
	r := wire.ReadRow(list)
	for r.More() {
		name := r.Text()
		stream, err := c.heads.Get(name)
		if err != nil {
			return err
		}
		// Check again, because a new run may have reused the id since the leader's search.
		gone := max(c.meta.Mark.First, c.purges.Gone(eventsOf(stream.Name))+1)
		if stream.Revision == 0 || stream.Position >= gone || !strings.HasPrefix(stream.Name, event.RunStreamPrefix) {
			continue
		}
		c.heads.Drop(stream)
		c.tx.Delete(c.tables.Streams, name)
	}
	return r.Done(ErrUndecodable, "drop_streams")
}
