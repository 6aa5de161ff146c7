package ids

import "github.com/edri-io/edri/event"

// KeyedCall returns the hash of a request with an idempotency key. key stands for the caller too, and
// digest for the request's data.
func KeyedCall(cluster event.Epoch, key, typ, digest []byte) Hash {
	return Sum("keyed call", cluster, key, typ, digest)
}

// CountedCall returns the hash of a run's request if its worker gives none. Two restores of one backup
// give runs equal numbers, so the stamp of the run's start is a part too.
func CountedCall(cluster event.Epoch, run uint64, started int64, seq uint64, content Hash) Hash {
	return Sum("counted call", cluster, Number(run), Number(uint64(started)), Number(seq), content[:])
}
