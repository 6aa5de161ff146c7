package ids

import (
	"encoding/binary"

	"github.com/edri-io/edri/event"
)

// Subscription returns the key of a new subscription. Each deletion of any subscription makes the mark
// fresh; before the first it is zero. So a program that creates its subscription again after a restore
// gets the same key, and after a deletion another.
func Subscription(cluster event.Epoch, name []byte, mark Hash) Hash {
	return Sum("subscription", cluster, name, mark[:])
}

// Generation returns the key of a subscription whose generation began before there were keys.
func Generation(cluster event.Epoch, generation uint64) Hash {
	return Sum("generation", cluster, Number(generation))
}

// Event has the parts that make two events the same work.
type Event struct {
	Source, ID []byte
	Content    [8]byte // of its fingerprint
	Time       string  // the attribute, in canonical form
	Stream     string
	From       event.Epoch // the first cluster of a copy; zero: it was appended here
}

// Delivery returns the hash of an event's delivery to the subscription with a key.
func Delivery(cluster event.Epoch, key Hash, e *Event) Hash {
	return Sum("delivery", cluster, key[:], e.Source, e.ID, e.Content[:], []byte(e.Time), []byte(e.Stream), e.From[:])
}

// DeliveryAt is Delivery for an event that never comes again: one of edri's own, or an unrecorded request.
// The epoch is that of the position.
func DeliveryAt(cluster event.Epoch, key Hash, epoch event.Epoch, p event.Position) Hash {
	return Sum("delivery at", cluster, key[:], epoch[:], Number(uint64(p)))
}

// DeliveryOfCall is Delivery for all requests that one call sends.
func DeliveryOfCall(cluster event.Epoch, key, call Hash) Hash {
	return Sum("delivery of call", cluster, key[:], call[:])
}

// SharedDeliveryOfCall is DeliveryOfCall for the subscriptions with a name in all clusters. The cluster is the one in
// which the call has begun.
func SharedDeliveryOfCall(cluster event.Epoch, subscription string, call Hash) Hash {
	return Sum("shared delivery of call", cluster, []byte(subscription), call[:])
}

// Counted returns the number that stands for the generation in ids which end with a position. The epoch is
// that of the position.
func Counted(cluster event.Epoch, key Hash, epoch event.Epoch) uint64 {
	return Sum("counted", cluster, key[:], epoch[:]).number()
}

// number returns 63 bits of a hash, since programs may read them as a signed integer.
func (h Hash) number() uint64 { return binary.BigEndian.Uint64(h[:]) >> 1 }
