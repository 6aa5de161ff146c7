package client

import (
	"context"
	"iter"

	"github.com/edri-io/edri/api/edriv1/wire"
	"github.com/edri-io/edri/event"
)

// Fingerprinted is a recorded event's fingerprint, with its position and stream. A fingerprint consists of hashes of
// the event's identity and content, and serves to detect duplicates.
type Fingerprinted struct {
	Position event.Position
	Stream   []byte // valid until the next iteration
	event.Fingerprint
}

// Fingerprints reads as Read does, but yields only the events' fingerprints, which are the hashes that detect
// duplicates. That costs half as much as decoding the events.
func (c *Client) Fingerprints(ctx context.Context, q Query) iter.Seq2[Fingerprinted, error] {
	return func(yield func(Fingerprinted, error) bool) {
		r := c.OpenRead(ctx, q)
		defer r.Close()
		for r.fill() {
			f, err := fingerprint(r.batch[r.at])
			r.at++
			if !yield(f, err) || err != nil {
				return
			}
		}
		if r.err != nil {
			yield(Fingerprinted{}, r.err)
		}
	}
}

func fingerprint(b []byte) (Fingerprinted, error) {
	var w wire.Recorded
	if err := w.Decode(b); err != nil {
		return Fingerprinted{}, event.Errorf(event.CodeInternal, "decode recorded event: %v", err)
	}
	h, err := event.ScanHeader(w.Event)
	if err != nil {
		return Fingerprinted{}, event.Errorf(event.CodeInternal, "decode event at position %d: %v", w.Position, err)
	}
	return Fingerprinted{Position: event.Position(w.Position), Stream: w.Stream, Fingerprint: h.Fingerprint()}, nil
}
