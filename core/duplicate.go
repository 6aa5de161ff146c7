package core

import (
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// An event that is appended again is a duplicate: the append succeeds and stores nothing. That is correct only if the
// first event is in the same stream, and apply cannot read the journal to check. So from feature level 2 on, the window
// replaces the last 4 bytes of an event's identity with a hash of the stream's name. The first 12 bytes identify the
// event. The fingerprints in a commit's seal lack this hash, because apply can compute it.
//
//	0          12       16        24
//	| identity | stream | content |
//
// Level 1 looked at the identity alone. Its fingerprints do not name the stream, and
// stay in the window when the level rises.
const identityBytes = 12

type eventID [identityBytes]byte

func idOf(f *event.Fingerprint) eventID { return eventID(f.Identity[:identityBytes]) }

// inStream returns the fingerprint that an event has in the window.
func inStream(f event.Fingerprint, stream string) event.Fingerprint {
	sum := xxhash.Sum64String(stream)
	for i := range f.Identity[identityBytes:] {
		f.Identity[identityBytes+i] = byte(sum >> (8 * i))
	}
	return f
}

// isDuplicate reports whether an append repeats the stored event at position first, which has the same source and id. f
// is the new event's sealed fingerprint, and found is the stored event's fingerprint. It returns a conflict error if
// the stored event is in another stream or has different content. It returns false and no error if the stored event was
// purged, so that the append stores it again.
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

// mayHold reports whether the event at position first may be in the stream. A fingerprint from feature level 1 does not
// name its stream. Such an event is ruled out only if the stream ends before that position.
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
