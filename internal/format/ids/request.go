package ids

import "github.com/edri-io/edri/event"

// KeyedCall returns the hash of a request with an idempotency key. key stands for the caller too, and
// digest for the request's data.
func KeyedCall(cluster event.Epoch, key, typ, digest []byte) Hash {
	return Sum("keyed call", cluster, key, typ, digest)
}

// CountedCall returns the hash of a request of a run that has counted ids. run is the run's key.
func CountedCall(run Hash, cluster event.Epoch, seq uint64, content Hash) Hash {
	return Sum("counted call", cluster, run[:], Number(seq), content[:])
}
