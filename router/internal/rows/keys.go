package rows

import (
	"encoding/binary"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/store"
)

// Version is the first byte of each row whose layout may change in the future.
const Version = 1

// ErrCorrupt means that a row is malformed, or contradicts another row.
var ErrCorrupt = fmt.Errorf("%w: row of the router", store.ErrCorrupt)

// Table is the name of the state machine and of its table.
const Table = "router"

// The first byte of every key says which kind of row it is. The table in doc.go explains each kind.
// Package core uses 'y' and 'z' for the recorded losses.
const (
	kindCount        = 'n'
	KindSubscription = 's'
	KindProgress     = 'g'
	KindPending      = 'p'
	KindBlock        = 'q'
	KindForms        = 'i'
	KindOldFilter    = 'f'
	KindFindings     = 'w'
	KindRecipe       = 'o'
	KindDeletion     = 'e'
	KindDead         = 'd'
	KindRequest      = 'r'
	KindCall         = 'l'
	KindCallIndex    = 'h'
	KindGarbage      = 'x'
	KindUnanswered   = 'u'
	KindAnnounced    = 'a'
	KindBarrier      = 'b'
	KindUsed         = 'k'
	kindUsedCount    = 'c'
	KindTarget       = 't'
	kindTargetCount  = 'm'
	KindFormer       = 'v'
)

// CountKey and UsedCountKey are the keys of the numbers of subscriptions and of idempotency keys.
var CountKey, UsedCountKey = []byte{kindCount}, []byte{kindUsedCount}

// TargetCountKey is the key of the number of subscriptions with a target.
var TargetCountKey = []byte{kindTargetCount}

// TargetKey returns the key of the row which says that a subscription has a target.
func TargetKey(name []byte) []byte { return append([]byte{KindTarget}, name...) }

// SubscriptionKey returns the row key of a subscription.
func SubscriptionKey[T ~string | ~[]byte](name T) []byte {
	return append(append(make([]byte, 0, 1+len(name)), KindSubscription), name...)
}

// NumberKey returns a row key that consists of a kind and one number.
func NumberKey(kind byte, n uint64) []byte {
	return binary.BigEndian.AppendUint64(append(make([]byte, 0, 9), kind), n)
}

// EventKey returns the key of a row about an event. For a dead letter, n is the subscription's id. For the other kinds
// of row, n is the subscription's generation, a number that changes at each seek.
func EventKey(kind byte, n uint64, p event.Position) []byte {
	key := binary.BigEndian.AppendUint64(append(make([]byte, 0, 17), kind), n)
	return binary.BigEndian.AppendUint64(key, uint64(p))
}

// EventsEnd returns the upper bound for a scan of all keys that EventKey makes from this kind and n.
func EventsEnd(kind byte, n uint64) []byte {
	return append(EventKey(kind, n, 1<<64-1), 0)
}

// PositionOf returns the position in a key from EventKey. It trusts the key's length.
func PositionOf(key []byte) event.Position {
	return event.Position(binary.BigEndian.Uint64(key[9:]))
}

// EventKeyBytes is the length of a key from EventKey.
const EventKeyBytes = 17
