package ids

import "github.com/edri-io/edri/event"

// Fire returns the hash of a schedule's fire for a time, in nanoseconds since 1970. A trigger or backfill
// has a fresh key; other fires have the zero key.
func Fire(cluster event.Epoch, schedule []byte, nominal int64, key Hash) Hash {
	return Sum("fire", cluster, schedule, Number(uint64(nominal)), key[:])
}

// FireEvent returns the id of a fire's event, given the content of its fingerprint. After a restore, a
// schedule may fire for the same time with other data.
func FireEvent(cluster event.Epoch, fire Hash, stream []byte, content [8]byte) Hash {
	return Sum("fire event", cluster, fire[:], stream, content[:])
}
