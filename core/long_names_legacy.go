package core

import (
	"math"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// This file serves clusters whose feature level is below feature.LongNames.
//
// Below feature.LongNames, Tx.Append refuses long names. The functions here find them earlier, so that the node that
// receives the commit can refuse it.

// maxNesting is an upper bound on how deeply an event is nested in an operation's message.
const maxNesting = 8

// hasLongNames reports whether a checked operation has a stream name, or an event with a name, that is longer than
// feature level 1 allows.
func hasLongNames(o op) bool {
	if o.number == ops.Append {
		if a, err := decodeAppend(o.body); err == nil && len(a.stream) > event.MaxNameBytes {
			return true
		}
	}
	return holdsLongNames(o.body, maxNesting)
}

// holdsLongNames searches any protobuf message recursively for an event with a long name.
func holdsLongNames(message []byte, nesting int) bool {
	if _, err := event.ScanHeader(message); err == nil {
		_, err := event.CheckEncodedWithin(message, math.MaxInt, event.MaxNameBytes)
		return err != nil
	}
	f := wire.Walk(message)
	for nesting > 0 && f.Next() {
		if !f.Varint && holdsLongNames(f.Bytes, nesting-1) {
			return true
		}
	}
	return false
}

// checkStream checks the name of a stream.
func checkStream(name []byte, longest int) *event.Error {
	if longest <= event.MaxNameBytes {
		return event.AsError(event.CheckName("stream", name))
	}
	return event.AsError(event.CheckStream("stream", name))
}
