package subconfig

import (
	"hash/fnv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/pointer"
	"github.com/edri-io/edri/log"
)

// OrderKey reads an event's ordering key.
type OrderKey struct {
	attribute string // partitionkey, stream or subject
	// pointer is a JSON pointer into the data, used if attribute is empty. If both are empty, events are unordered.
	pointer []string
}

// ParseOrderKey parses the setting ordering_key.
func ParseOrderKey(s string) OrderKey {
	if !strings.HasPrefix(s, "/") {
		return OrderKey{attribute: s}
	}
	return OrderKey{pointer: pointer.Parse(s)}
}

// Hash returns the hash of the event's ordering key, or 0 if it has no key. If two keys collide, their events wait
// for each other, which is harmless.
func (k OrderKey) Hash(r *log.Record, h *event.Header) uint64 {
	key := k.Of(r, h)
	if len(key) == 0 {
		return 0
	}
	f := fnv.New64a()
	_, _ = f.Write(key) // never fails
	return max(f.Sum64(), 1)
}

// Of returns the event's ordering key, which is empty if it has none.
func (k OrderKey) Of(r *log.Record, h *event.Header) []byte {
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
