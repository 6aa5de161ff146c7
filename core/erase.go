package core

import (
	"fmt"
	"slices"
	"time"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// An erasure removes deleted events from the disks of all nodes, whether a purge or retention deleted them.
//
// The erasure is recorded as an event in the audit stream. That event starts a new journal file (a segment), so all
// earlier events are in finished segments. Each node rewrites these segments in the background (log.Journal.Erase).
//
// The state records which events to remove, so a node that was offline, or that received files from another node,
// erases them later.

const (
	erasureType   = event.OwnTypePrefix + "erasure"
	erasureSource = "/edri/journal"
)

// EraseCommit returns the commit that starts an erasure. The id becomes the id of the erasure's audit event, and must
// not have been used before.
func EraseCommit(id string, waiter uint64) []byte {
	encoded := event.AppendEvent(nil, &event.Event{ID: id, Source: erasureSource, Type: erasureType})
	return InternalCommit(ops.Erase, wire.AppendBytes(nil, 1, encoded), waiter)
}

// PadCommit returns a commit that only takes up space in Raft's log, so that the log moves on to a new file.
func PadCommit(bytes int, waiter uint64) []byte {
	return InternalCommit(ops.Erase, wire.AppendBytes(nil, 2, make([]byte, bytes)), waiter)
}

func (c *applier) erase(encoded []byte) error {
	if len(encoded) == 0 {
		return nil // the operation only pads Raft's log; see PadCommit
	}
	h, err := event.CheckEncoded(encoded, event.MaxDataBytes)
	if err != nil {
		return fmt.Errorf("%w: erase: %w", ErrUndecodable, err)
	}
	f := h.Fingerprint()
	r, err := c.append(nil, &codec.Append{Stream: []byte(event.AuditStream), Expected: event.ExpectAny, Event: encoded}, &f)
	if err != nil {
		return err
	}
	// Start a new journal file (a segment), so that all earlier files are finished and can be rewritten. With a size
	// limit of 1 byte, the erasure's event fits in no segment that already has events. The commit has no other event.
	segmentBytes := c.segmentBytes
	c.segmentBytes = 1
	c.merge()
	c.segmentBytes = segmentBytes
	c.table(c.tables.Settings).Put([]byte(settingErased), rows.BE8(uint64(r.Position)))
	c.table(c.tables.Settings).Put([]byte(settingErasedLog), rows.BE8(c.meta.Index))
	if c.meta.Feature >= feature.EraseResults {
		c.sessions.DropResults(func(result []byte) bool { return codec.HasUserData(result, c.mux.quotes) })
	}
	if c.meta.Feature >= feature.EraseQueueKeys {
		c.table(c.tables.Settings).Put([]byte(settingErasedIncarnation), rows.BE8(c.meta.Incarnation))
	}
	return nil
}

// Erasure locates the last erasure in the journal and in Raft's log.
type Erasure struct {
	Position event.Position // position of the erasure's event; 0 if there was no erasure
	Index    uint64         // index of the last Raft entry that may contain an event from before the erasure
}

// Erasure returns the last erasure.
func (v *View) Erasure() (e Erasure, err error) {
	position, _, err := v.Setting(settingErased)
	if err != nil {
		return e, err
	}
	e.Position = event.Position(position)
	e.Index, _, err = v.Setting(settingErasedLog)
	return e, err
}

// ErasedIncarnation returns the value that the counter of unique ids (Tx.Incarnation) had at the last erasure. Objects
// with higher numbers were created after that erasure. It returns 0 if the number is unknown.
func (v *View) ErasedIncarnation() (uint64, error) {
	n, _, err := v.Setting(settingErasedIncarnation)
	return n, err
}

// ArchiveKeepsUntil estimates when data that is erased now leaves the archive. It returns 0 if the cluster never had an
// archive. Times are in nanoseconds since 1970.
func (v *View) ArchiveKeepsUntil(now int64) (int64, error) {
	a, err := v.Archive()
	if err != nil || a.Owner == (event.Epoch{}) {
		return 0, err
	}
	// The leader looks for old objects daily, or more often if the archive keeps less than a day.
	return now + int64(a.Keep+min(a.Keep, 24*time.Hour)), nil
}

// Deleted data may remain in the state: in the results that client sessions keep for retries, in rows of state
// machines, and in the state file's free pages. An erasure cleans these three places in that order.

// quotes reports whether an encoded edri.v1.OpResult contains data that a state machine stores.
func (m *Mux) quotes(result []byte) bool {
	return m != nil && slices.ContainsFunc(m.machines, func(s StateMachine) bool { return s.Quotes != nil && s.Quotes(result) })
}

// Leftover describes how to remove rows that still contain a copy of deleted data.
type Leftover struct {
	// Op and Body are the number and the encoded message of an operation that removes the data. It does no harm if
	// several nodes propose it. Op is 0 if the rows will be deleted without an extra operation.
	Op   uint32
	Body []byte
	// Purges lists the positions of the events that the operation purges. Only StateMachine.Dependents sets it.
	Purges []event.Position
}

// Leftovers asks all state machines for rows that still contain data that was deleted before an erasure.
func (v *View) Leftovers(erasure event.Position) (all []Leftover, err error) {
	if v.mux == nil {
		return nil, nil
	}
	for _, machine := range v.mux.machines {
		if machine.Leftovers == nil {
			continue
		}
		some, err := machine.Leftovers(v, erasure)
		if err != nil {
			return nil, fmt.Errorf("look for deleted data of %s: %w", machine.Name, err)
		}
		all = append(all, some...)
	}
	return all, nil
}

// SetErased records that this node has finished an erasure. Any goroutine may call it.
func (c *State) SetErased(erasure event.Position) { c.erased.Store(uint64(erasure)) }

// Erased returns the position of the last erasure that was finished since the state was opened.
func (c *State) Erased() event.Position { return event.Position(c.erased.Load()) }
