package dedup

import (
	"github.com/cespare/xxhash/v2"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/event"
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

// InStream adds a hash of the stream's name to an event's hashes. The result is the form that is stored for
// duplicate detection.
func InStream(f event.Fingerprint, stream string) event.Fingerprint {
	sum := xxhash.Sum64String(stream)
	for i := range f.Identity[codec.IDBytes:] {
		f.Identity[codec.IDBytes+i] = byte(sum >> (8 * i))
	}
	return f
}

// MayHold reports whether a stored event may belong to the stream, given the position of the stream's last event
// (last), the new event's hashes (f), and the stored event's hashes (found) and position (first).
//
// The hashes normally decide this, because they cover the stream's name. Hashes from feature level 1 do not. Such an
// event is ruled out only if the stream ends before the event's position.
func MayHold(stream string, last event.Position, f, found *event.Fingerprint, first event.Position) bool {
	if found.Identity == InStream(*f, stream).Identity {
		return true
	}
	return found.Identity == f.Identity && first <= last
}
