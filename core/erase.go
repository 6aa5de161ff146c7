package core

import (
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// An erasure takes the events that no read returns any more from the disks of all nodes: purged
// ones, and those that retention has ended. It is an event of the audit stream, which begins a segment of
// the journal, so that all events before it stand in segments that have ended. Each node then
// writes these anew, when it has time (log.Journal.Erase). The state says which events go, so a node
// that was away, or got files from another one, does it later. leftovers.go is about deleted data in the state.

const (
	erasureType   = event.OwnTypePrefix + "erasure"
	erasureSource = "/edri/journal"

	// ErasesSince is the feature level that knows erasures.
	ErasesSince = feature.Erasures
)

// EraseCommit returns the commit of an erasure. The id must be new.
func EraseCommit(id string, waiter uint64) []byte {
	encoded := event.AppendEvent(nil, &event.Event{ID: id, Source: erasureSource, Type: erasureType})
	return InternalCommit(ops.Erase, wire.AppendBytes(nil, 1, encoded), waiter)
}

// PadCommit returns a commit that does nothing but take bytes of Raft's log, so that files with older
// entries end.
func PadCommit(bytes int, waiter uint64) []byte {
	return InternalCommit(ops.Erase, wire.AppendBytes(nil, 2, make([]byte, bytes)), waiter)
}

func (c *State) erase(encoded []byte) error {
	if len(encoded) == 0 {
		return nil // padding
	}
	h, err := event.CheckEncoded(encoded, event.MaxDataBytes)
	if err != nil {
		return fmt.Errorf("%w: erase: %w", ErrUndecodable, err)
	}
	f := h.Fingerprint()
	r, err := c.append(nil, &appendOp{stream: []byte(event.AuditStream), expected: event.ExpectAny, event: encoded}, &f)
	if err != nil {
		return err
	}
	// The event is alone in its commit. It is too large for any segment that has others.
	segmentBytes := c.segmentBytes
	c.segmentBytes = 1
	c.merge()
	c.segmentBytes = segmentBytes
	c.put(c.tables.settings, []byte(settingErased), be8(uint64(r.position)))
	c.put(c.tables.settings, []byte(settingErasedLog), be8(c.meta.Index))
	if c.meta.Feature >= feature.EraseResults {
		c.eraseResults()
	}
	if c.meta.Feature >= feature.EraseQueueKeys {
		c.put(c.tables.settings, []byte(settingErasedIncarnation), be8(c.meta.Incarnation))
	}
	return nil
}

// Erasure says where the last erasure stands.
type Erasure struct {
	Position event.Position // of its event; 0: there was none
	Index    uint64         // of the last entry of Raft's log that may hold an event from before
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

// ErasedIncarnation returns the last incarnation before the last erasure, 0 if it is not known.
func (v *View) ErasedIncarnation() (uint64, error) {
	n, _, err := v.Setting(settingErasedIncarnation)
	return n, err
}
