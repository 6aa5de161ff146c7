package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/core/internal/heads"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/log"
)

// Duplicate returns what Tx.Append would find for an event, without appending it: the position of the event that it
// repeats, the error id_conflict, or 0 if the event is new.
func (t *Tx) Duplicate(stream string, h *event.Header, encoded []byte) (event.Position, error) {
	f := h.Fingerprint()
	first, found, err := t.applier.recent.Find(codec.IDOf(&f))
	if first == 0 || err != nil {
		return 0, err
	}
	head, err := t.applier.heads.Get([]byte(stream))
	if err != nil {
		return 0, err
	}
	if duplicate, err := t.applier.isDuplicate(encoded, head, &f, &found, first); !duplicate {
		return 0, err
	}
	return first, nil
}

// RecentEqual returns the readable event in the deduplication window that has the same source, id and content as the
// given event. It returns nil if there is none. Do not call it in apply.
func (v *View) RecentEqual(h *event.Header) (*log.Record, error) {
	f := h.Fingerprint()
	for _, p := range v.recent.Candidates(codec.IDOf(&f)) {
		r, err := v.journal.Get(p)
		if code := event.CodeOf(err); code == event.CodeCompacted || code == event.CodeNotFound {
			continue // the event is deleted, or newer than the view
		}
		if err != nil {
			return nil, err
		}
		if stored, err := event.ScanHeader(r.Event); err != nil || stored.Fingerprint() == f {
			return &r, err
		}
	}
	return nil, nil
}

// isDuplicate reports whether an append repeats a stored event with the same source and id. It takes the new event's
// hashes (f), and the stored event's hashes (found) and position (first).
//
// It returns a conflict error if the stored event is in another stream or has different content. If the stored event
// was purged, it returns false and no error, so that the append stores the event again.
func (c *applier) isDuplicate(encoded []byte, stream *heads.Head, f, found *event.Fingerprint, first event.Position) (bool, error) {
	if c.meta.Feature >= feature.StreamsInWindow {
		if !dedup.MayHold(stream.Name, stream.Position, f, found, first) {
			return false, idConflict(encoded, first, event.IDConflictStream)
		}
		if first <= max(stream.Purged, c.purges.Through(stream.Name)) || c.purges.HasEvent(first) {
			return false, nil
		}
	}
	if f.Content != found.Content {
		return false, idConflict(encoded, first, event.IDConflict)
	}
	return true, nil
}

func idConflict(encoded []byte, first event.Position, because func(source, id string, first event.Position) *event.Error) error {
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return fmt.Errorf("%w: event: %w", ErrUndecodable, err)
	}
	return because(string(h.Source), string(h.ID), first)
}

// Contents looks up the content hashes of stored events, without hashing the data of recent events again. The zero
// Contents is ready for use by one goroutine.
type Contents struct{ stored dedup.Contents }

// Of returns the content hash of the event at position p, whose header is h. The result equals h.Fingerprint().Content.
func (c *Contents) Of(v *View, p event.Position, h *event.Header) ([8]byte, error) {
	return c.stored.Of(v.state, v.tables.Fingerprints, p, h)
}
