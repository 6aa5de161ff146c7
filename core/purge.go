package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// maxPurges limits the number of purged streams, because purges are kept in memory. A stream stops counting when
// retention has also deleted its purged events.
const maxPurges = 100_000

// CheckPurge returns an *event.Error if a state machine still needs an event of the stream below the given revision.
// That revision is at most one above the stream's last revision.
//
// The check runs on the node that receives the purge, not when the purge is applied. So once a machine has allowed the
// purge of an event, it must never need that event again.
func (m *Mux) CheckPurge(v *View, stream string, before event.Revision) error {
	if m == nil {
		return nil
	}
	for _, machine := range m.machines {
		if machine.CheckPurge == nil {
			continue
		}
		if err := machine.CheckPurge(v, stream, before); err != nil {
			return err
		}
	}
	return nil
}

// PurgeCommit returns the commit that purges a stream's events before a revision. The caller also passes the position
// of the last event to purge.
func PurgeCommit(stream string, before event.Revision, through event.Position, waiter uint64) []byte {
	return InternalCommit(ops.Purge, purgeBody(stream, before, through), waiter)
}

func purgeBody(stream string, before event.Revision, through event.Position) []byte {
	body := wire.AppendBytes(nil, 1, stream)
	body = wire.AppendUint(body, 2, uint64(before))
	return wire.AppendUint(body, 3, uint64(through))
}

// purge hides the events of a stream from all reads, up to the given position. The node that received the purge has
// looked up that position, because Apply does not read the journal.
//
// The stream's revision, the hashes for duplicate detection and the client sessions do not change. The stream's row
// stores the position permanently, because purged events may be appended again (duplicate.go).
func (c *applier) purge(stream []byte, before event.Revision, through event.Position, losses []byte) error {
	head, err := c.heads.Get(stream)
	if err != nil {
		return err
	}
	name := head.Name
	known := c.purges.Through(name)
	gone := through < c.meta.Mark.First || through <= known
	switch {
	case head.Revision == 0:
		return event.Errorf(event.CodeNotFound, "stream %q does not exist", name)
	case before > head.Revision+1 || through > head.Position:
		return event.Errorf(event.CodeInvalid, "purge stream %q before revision %d, position %d: it ends at revision %d, position %d",
			name, before, through, head.Revision, head.Position)
	case !gone && known == 0 && c.purges.Len() >= maxPurges:
		return event.Errorf(event.CodeQuotaExceeded, "%d streams are purged and not yet past retention, no more may be", maxPurges)
	}
	if c.meta.Feature >= feature.StreamsInWindow {
		c.heads.Purge(head, through)
	}
	if gone {
		return nil
	}
	c.purges.Set(name, through)
	c.table(c.tables.Purges).Put(stream, rows.BE8(uint64(through)))
	c.retentionChanged = true
	if err := c.auditPurge(name, before); err != nil {
		return err
	}
	return c.tellLosses(Deletion{By: ByPurge, Stream: name, From: known + 1, To: through}, losses)
}

// PurgeWhole purges all events of a stream that belongs to a state machine. It ignores the limit maxPurges, and does
// not notify readers that still need the events. It cannot be rolled back, so call it only from StateMachine.Lose.
func (t *Tx) PurgeWhole(stream string) error {
	c := t.applier
	head, err := c.heads.Get([]byte(stream))
	if err != nil || head.Revision == 0 || head.Position < t.First() {
		return err
	}
	c.heads.Purge(head, head.Position)
	c.purges.Set(stream, head.Position)
	t.putIn(c.tables.Purges, []byte(stream), rows.BE8(uint64(head.Position)))
	c.retentionChanged = true
	return nil
}

// PurgeOf returns the events that a purge of a stream before the given revision would delete. The range's last position
// (To) is 0 if these events are already gone. It returns an *event.Error if the purge is not allowed.
func (v *View) PurgeOf(stream string, before event.Revision) (d Deletion, err error) {
	d = Deletion{By: ByPurge, Stream: stream}
	head, err := v.purgeable(stream, before)
	if err == nil && before > 1 {
		d.To, err = v.journal.Find(stream, before-1, head.Position)
	}
	return d, err
}

// CheckPurge returns an *event.Error if the stream's events before the given revision may not be purged.
func (v *View) CheckPurge(stream string, before event.Revision) error {
	_, err := v.purgeable(stream, before)
	return err
}

func (v *View) purgeable(stream string, before event.Revision) (head StreamHead, err error) {
	if err := event.CheckStream("stream", stream); err != nil {
		return head, err
	}
	if stream == event.AuditStream || stream == event.TypesStream {
		return head, event.Errorf(event.CodeInvalid, "stream %q cannot be purged: it records the changes of the cluster", stream)
	}
	if before == 0 {
		return head, event.Errorf(event.CodeInvalid, "purge before revision 0: revisions begin at 1")
	}
	head, err = v.Stream(stream)
	switch {
	case err != nil || before == 1:
		return head, err
	case before > head.Revision+1:
		return head, event.Errorf(event.CodeInvalid, "purge stream %q before revision %d: its last revision is %d", stream, before, head.Revision)
	}
	return head, v.mux.CheckPurge(v, stream, before)
}

func (c *applier) loadPurges() error {
	it := c.tx.Scan(c.tables.Purges, nil, nil, false)
	defer it.Close()
	for it.Next() {
		if c.loadPurgedEvents(it.Key(), it.Value()) {
			continue
		}
		if len(it.Value()) != 8 {
			return fmt.Errorf("%w: purge of stream %q has %d bytes", rows.ErrCorrupt, it.Key(), len(it.Value()))
		}
		c.purges.Set(string(it.Key()), event.Position(rows.Uint64(it.Value())))
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read purges: %w", err)
	}
	c.purges.ForgetEvents(c.meta.Mark.First) // a block's row may begin before that position
	return nil
}

// Dependents returns the operations to execute, in order, before a stream is purged up to a position. They purge
// related events, which must be deleted together with the stream's events.
func (v *View) Dependents(stream string, through event.Position) (all []Leftover, err error) {
	if v.mux == nil {
		return nil, nil
	}
	for _, machine := range v.mux.machines {
		if machine.Dependents == nil {
			continue
		}
		some, err := machine.Dependents(v, stream, through)
		if err != nil {
			return nil, fmt.Errorf("look for events of %s that go with the purge: %w", machine.Name, err)
		}
		all = append(all, some...)
	}
	return all, nil
}

// PurgeReach returns the position of the stream's last event before the given revision. A purge passes it to
// Dependents, to find related events. The result is 0 if no search is needed. Unlike PurgeOf, PurgeReach includes
// events that a retention rule or an earlier purge hides.
func (v *View) PurgeReach(stream string, before event.Revision) (event.Position, error) {
	head, err := v.purgeable(stream, before)
	if err != nil || before == 1 {
		return 0, err
	}
	return v.journal.WithPurged().Find(stream, before-1, head.Position)
}
