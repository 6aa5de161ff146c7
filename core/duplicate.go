package core

import (
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// An event that is appended again is a duplicate: the append succeeds and stores nothing. That is correct only if the
// first event is in the same stream, and Apply cannot read the journal to check. It has only the event's fingerprint,
// which consists of an identity hash and a content hash.
//
// So from feature level 2 on, a hash of the stream's name replaces the last 4 bytes of the stored identity. The first
// 12 bytes identify the event. The fingerprints inside a commit lack the stream's hash, because Apply can compute it.
// The stored layout is:
//
//	0          12       16        24
//	| identity | stream | content |
//
// Feature level 1 compared only the identity. Its fingerprints have no hash of the stream, and stay in use
// when the level rises.
const identityBytes = 12

type eventID [identityBytes]byte

func idOf(f *event.Fingerprint) eventID { return eventID(f.Identity[:identityBytes]) }

// inStream adds a hash of the stream's name to an event's hashes. The result is the form that is stored for
// duplicate detection.
func inStream(f event.Fingerprint, stream string) event.Fingerprint {
	sum := xxhash.Sum64String(stream)
	for i := range f.Identity[identityBytes:] {
		f.Identity[identityBytes+i] = byte(sum >> (8 * i))
	}
	return f
}

// Duplicate returns what Tx.Append would find for an event, without appending it: the position of the event that it
// repeats, the error id_conflict, or 0 if the event is new.
func (t *Tx) Duplicate(stream string, h *event.Header, encoded []byte) (event.Position, error) {
	f := h.Fingerprint()
	first, found, err := t.core.findEvent(idOf(&f))
	if first == 0 || err != nil {
		return 0, err
	}
	head, err := t.core.heads.get(t.core.tx, t.core.tables.streams, []byte(stream))
	if err != nil {
		return 0, err
	}
	if duplicate, err := t.core.isDuplicate(encoded, head, &f, &found, first); !duplicate {
		return 0, err
	}
	return first, nil
}

// isDuplicate reports whether an append repeats a stored event with the same source and id. It takes the new event's
// hashes (f), and the stored event's hashes (found) and position (first).
//
// It returns a conflict error if the stored event is in another stream or has different content. If the stored event
// was purged, it returns false and no error, so that the append stores the event again.
func (c *State) isDuplicate(encoded []byte, stream *head, f, found *event.Fingerprint, first event.Position) (bool, error) {
	if c.meta.Feature >= feature.StreamsInWindow {
		if !c.mayHold(stream, f, found, first) {
			return false, idConflict(encoded, first, event.IDConflictStream)
		}
		if first <= max(stream.purged, c.purges.Through(stream.name)) || c.purges.HasEvent(first) {
			return false, nil
		}
	}
	if f.Content != found.Content {
		return false, idConflict(encoded, first, event.IDConflict)
	}
	return true, nil
}

// mayHold reports whether a stored event may belong to the stream, given the event's hashes (found) and position
// (first).
//
// The hashes normally decide this, because they cover the stream's name. Hashes from feature level 1 do not. Such an
// event is ruled out only if the stream ends before the event's position.
func (c *State) mayHold(stream *head, f, found *event.Fingerprint, first event.Position) bool {
	if found.Identity == inStream(*f, stream.name).Identity {
		return true
	}
	return found.Identity == f.Identity && first <= stream.position
}

func idConflict(encoded []byte, first event.Position, because func(source, id string, first event.Position) *event.Error) error {
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return fmt.Errorf("%w: event: %w", ErrUndecodable, err)
	}
	return because(string(h.Source), string(h.ID), first)
}
