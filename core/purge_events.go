package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
)

// purgedEventKey is the key of a single purged event in the table of purges. No stream's name begins with
// the byte 0xff, which is not UTF-8.
func purgedEventKey(p event.Position) []byte { return append([]byte{0xff}, rows.BE8(uint64(p))...) }

func isPurgedEventKey(key []byte) bool { return len(key) == 9 && key[0] == 0xff }

// PurgeEvent hides one event from all reads, and lets an erasure remove it. It cannot be rolled back, so call it only
// from a timer, or from an operation that is alone in its commit and cannot fail.
func (t *Tx) PurgeEvent(p event.Position) {
	if c := t.applier; p >= t.First() && !c.purges.HasEvent(p) {
		c.purges.SetEvent(p)
		t.putIn(c.tables.Purges, purgedEventKey(p), rows.BE8(uint64(p)))
		c.retentionChanged = true
	}
}

// IsPurgedEvent reports whether PurgeEvent has hidden the event at p. It returns false once retention has
// deleted that position.
func (t *Tx) IsPurgedEvent(p event.Position) bool { return t.applier.purges.HasEvent(p) }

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
