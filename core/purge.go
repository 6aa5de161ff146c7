package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/feature"
	"github.com/edri-io/edri/internal/ops"
	"github.com/edri-io/edri/internal/wire"
)

// maxPurges bounds the streams that are purged at a time: they are in memory. A
// stream leaves when retention has passed its purged events.
const maxPurges = 100_000

// CheckPurge returns an *event.Error where a state machine needs an event of a stream before a
// revision, which is at most one above the stream's last. It is asked where a purge enters the
// cluster, not in apply, and the machine's answer must last: it must never again need an event
// that it did not need then.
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

// PurgeCommit returns the commit that purges a stream's events before a revision,
// of which the last stands at the position through.
func PurgeCommit(stream string, before event.Revision, through event.Position, waiter uint64) []byte {
	body := wire.AppendBytes(nil, 1, stream)
	body = wire.AppendUint(body, 2, uint64(before))
	body = wire.AppendUint(body, 3, uint64(through))
	return InternalCommit(ops.Purge, body, waiter)
}

// purge hides the events of a stream up to a position from all reads. The
// position is part of the commit, since apply does not read the journal; it was
// looked up by the node where the purge entered. The stream's revision, the
// window and the sessions stay as they are. The stream remembers the position for good:
// its purged events may be appended again (duplicate.go).
func (c *State) purge(stream []byte, before event.Revision, through event.Position) error {
	head, err := c.heads.get(c.tx, c.tables.streams, stream)
	if err != nil {
		return err
	}
	name := head.name
	known := c.purges.Through(name)
	gone := through < c.meta.Mark.First || through <= known
	switch {
	case head.revision == 0:
		return event.Errorf(event.CodeNotFound, "stream %q does not exist", name)
	case before > head.revision+1 || through > head.position:
		return event.Errorf(event.CodeInvalid, "purge stream %q before revision %d, position %d: it ends at revision %d, position %d",
			name, before, through, head.revision, head.position)
	case !gone && known == 0 && c.purges.Len() >= maxPurges:
		return event.Errorf(event.CodeQuotaExceeded, "%d streams are purged and not yet past retention, no more may be", maxPurges)
	}
	if c.meta.Feature >= feature.StreamsInWindow {
		c.heads.purge(head, through)
	}
	if gone {
		return nil
	}
	c.purges.Set(name, through)
	c.put(c.tables.purges, stream, be8(uint64(through)))
	c.bounded = true
	return c.auditPurge(name, before)
}

func (c *State) loadPurges() error {
	it := c.tx.Scan(c.tables.purges, nil, nil, false)
	defer it.Close()
	for it.Next() {
		if len(it.Value()) != 8 {
			return fmt.Errorf("%w: purge of stream %q has %d bytes", errRow, it.Key(), len(it.Value()))
		}
		if isPurgedEventKey(it.Key()) {
			c.purges.SetEvent(event.Position(be64(it.Value())))
			continue
		}
		c.purges.Set(string(it.Key()), event.Position(be64(it.Value())))
	}
	if err := it.Err(); err != nil {
		return fmt.Errorf("read purges: %w", err)
	}
	return nil
}
