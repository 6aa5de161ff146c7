package router

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
)

// machineName is the name of the state machine and of its table.
const machineName = "router"

// The first byte of every key says which kind of row it is. The section "Rows" in doc.go explains each kind.
// Package core uses 'y' and 'z' for the recorded losses.
const (
	kindCount        = 'n'
	kindSubscription = 's'
	kindProgress     = 'g'
	kindPending      = 'p'
	kindBlock        = 'q'
	kindForms        = 'i'
	kindOldFilter    = 'f'
	kindFindings     = 'w'
	kindRecipe       = 'o'
	kindDeletion     = 'e'
	kindDead         = 'd'
	kindRequest      = 'r'
	kindCall         = 'l'
	kindCallIndex    = 'h'
	kindGarbage      = 'x'
	kindUnanswered   = 'u'
	kindAnnounced    = 'a'
	kindBarrier      = 'b'
	kindUsed         = 'k'
	kindUsedCount    = 'c'
	kindTarget       = 't'
	kindTargetCount  = 'm'
)

var countKey, usedCountKey = []byte{kindCount}, []byte{kindUsedCount}

var targetCountKey = []byte{kindTargetCount}

func targetKey(name []byte) []byte { return append([]byte{kindTarget}, name...) }

func subscriptionKey[T ~string | ~[]byte](name T) []byte {
	return append(append(make([]byte, 0, 1+len(name)), kindSubscription), name...)
}

// numberKey returns a row key that consists of a kind and one number.
func numberKey(kind byte, n uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), kind), n)
}

// eventKey returns the key of a row about an event. For a dead letter, n is the subscription's id. For the other kinds
// of row, n is the subscription's generation, a number that changes at each seek.
func eventKey(kind byte, n uint64, p event.Position) []byte {
	key := binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), kind), n)
	return binary.BigEndian.AppendUint64(key, uint64(p))
}

// eventsEnd returns the upper bound for a scan of all keys that eventKey makes from this kind and n.
func eventsEnd(kind byte, n uint64) []byte {
	return append(eventKey(kind, n, 1<<64-1), 0)
}

// positionOf returns the position in a key from eventKey. It trusts the key's length.
func positionOf(key []byte) event.Position {
	return event.Position(binary.BigEndian.Uint64(key[9:]))
}
