package router

import (
	"hash/fnv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/pointer"
	"github.com/edri-io/edri/log"
)

// orderKey reads an event's ordering key.
type orderKey struct {
	attribute string // partitionkey, stream or subject
	// pointer is a JSON pointer into the data, used if attribute is empty. If both are empty, events are unordered.
	pointer []string
}

func parseOrderKey(s string) orderKey {
	if !strings.HasPrefix(s, "/") {
		return orderKey{attribute: s}
	}
	return orderKey{pointer: pointer.Parse(s)}
}

// hash returns the hash of the event's ordering key, or 0 if it has no key. If two keys collide, their events wait
// for each other, which is harmless.
func (k orderKey) hash(r *log.Record, h *event.Header) uint64 {
	key := k.of(r, h)
	if len(key) == 0 {
		return 0
	}
	f := fnv.New64a()
	_, _ = f.Write(key) // never fails
	return max(f.Sum64(), 1)
}

func (k orderKey) of(r *log.Record, h *event.Header) []byte {
	switch k.attribute {
	case event.OrderByPartitionKey:
		return h.PartitionKey
	case event.OrderByStream:
		return []byte(r.Stream)
	case event.OrderBySubject:
		return h.Subject
	}
	if k.pointer == nil {
		return nil
	}
	return pointer.At(h.Data, k.pointer)
}
