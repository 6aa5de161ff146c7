package ids

import "github.com/edri-io/edri/event"

// Fire returns the hash of a schedule's fire for a time, in nanoseconds since 1970. A trigger or backfill
// has a fresh key; other fires have the zero key.
func Fire(cluster event.Epoch, schedule []byte, nominal int64, key Hash) Hash {
	return Sum("fire", cluster, schedule, Number(uint64(nominal)), key[:])
}

// FireEvent returns the number that begins the id of a fire's event. It depends on the event's content,
// because after a restore a schedule may fire for the same time with other data.
func FireEvent(cluster event.Epoch, fire Hash, stream []byte, content [8]byte) uint64 {
	return Sum("fire event", cluster, fire[:], stream, content[:]).number()
}
