package dedup

import (
	"bytes"

	"github.com/edri-io/edri/event"
)

// defaultSources are the prefixes of the default sources of events from handlers, steps and schedules.
var defaultSources = [...]string{"/subscriptions/", "/workflows/", "/edri/schedules"}

// maxCounterDigits is the number of digits of the largest 64-bit counter. An id that is made from a hash is longer.
const maxCounterDigits = 20

// IsCounted reports whether an event's id looks as if an older worker or node made it from a counter. Such an event has
// a default source, and an id that begins with a number and a slash.
func IsCounted(h *event.Header) bool {
	rest := bytes.TrimLeft(h.ID, "0123456789")
	if digits := len(h.ID) - len(rest); digits == 0 || digits > maxCounterDigits || !bytes.HasPrefix(rest, []byte("/")) {
		return false
	}
	for _, source := range defaultSources {
		if bytes.HasPrefix(h.Source, []byte(source)) {
			return true
		}
	}
	return false
}
