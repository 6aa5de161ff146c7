package core

import (
	"fmt"

	"github.com/cespare/xxhash/v2"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// An event that is appended again is a duplicate: a success that stores nothing. That is
// right only if the event is in the stream to which it is appended, and apply cannot look
// into the journal. So the window knows the streams: from feature level 2 on, the last
// bytes of an event's identity there are made of its stream's name. The first ones alone
// identify the event. The seals of commits are as before: apply has the name at hand.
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

// isDuplicate judges an append to a stream. f is the event's fingerprint as it was sealed.
// The event at the position first, whose fingerprint in the window is found, has the same
// source and id. It is a conflict if that event is in another stream or has other content.
// It is neither that nor a duplicate if the stream was purged of that event: then the
// append stores it again.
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

// mayHold reports whether the event at the position first is in a stream. Where level 1
// appended it, only the end of the stream can prove that it is not.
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
