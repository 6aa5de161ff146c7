package codec

import "github.com/edri-io/edri/event"

// IDBytes is the length of an EventID.
const IDBytes = 12

// EventID identifies an event. It is the beginning of the hash of the event's source and id.
type EventID [IDBytes]byte

// IDOf returns the id of the event that has the given hashes.
func IDOf(f *event.Fingerprint) EventID { return EventID(f.Identity[:IDBytes]) }
