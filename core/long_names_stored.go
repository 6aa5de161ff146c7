package core

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// longestName returns the limit in bytes for names in the events that state machines append. Entries from below
// feature.LongNames have a lower limit.
func (t *Tx) longestName() int {
	if t.Feature() < feature.LongNames {
		return event.MaxNameBytes
	}
	return event.MaxStreamBytes
}

// checkStream checks the name of a stream.
func checkStream(name []byte, longest int) *event.Error {
	if longest <= event.MaxNameBytes {
		return event.AsError(event.CheckName("stream", name))
	}
	return event.AsError(event.CheckStream("stream", name))
}
