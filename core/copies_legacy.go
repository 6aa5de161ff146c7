package core

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
)

// This file serves links that copy events from older workers and nodes.
//
// Older workers and nodes make event ids from a counter, so two sites can give the same source and id to different
// events. The deduplication window therefore also identifies a copy of such an event by its cluster of origin.

// defaultSources are the prefixes of the default sources of events from handlers, steps and schedules.
var defaultSources = [...]string{"/subscriptions/", "/workflows/", "/edri/schedules"}

// maxCounterDigits is the length of the largest 64-bit number. A hash is longer.
const maxCounterDigits = 20

// isCounted reports whether an event has a default source, and an id that begins with a number and a slash.
func isCounted(h *event.Header) bool {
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

// fingerprintOfCopy returns the fingerprint that the deduplication window uses for an event copied from another
// cluster. If the event has a Refusal, the refusal's id is changed to match.
func (c *State) fingerprintOfCopy(a *appendOp, sealed *event.Fingerprint, from string) (event.Fingerprint, error) {
	f := *sealed
	if c.meta.Feature < feature.CountedCopies {
		return f, nil
	}
	h, err := event.ScanHeader(a.event)
	if err != nil {
		return f, fmt.Errorf("%w: event: %w", ErrUndecodable, err)
	}
	if !isCounted(&h) {
		return f, nil
	}
	stream := a.stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if stored, err := c.storedBeforeIDs(inStream(f, string(stream))); stored || err != nil {
		return f, err
	}
	f.Identity = ids.Sum("copy", origin.First(from), sealed.Identity[:])
	for i := range c.refusals {
		if c.refusals[i].id == idOf(sealed) {
			c.refusals[i].id = idOf(&f)
		}
	}
	return f, nil
}

// storedBeforeIDs reports whether the window has an equal event from before feature.DeliveryIDs, when fingerprints did
// not include the cluster of origin. A new link or a second route may deliver that event again.
func (c *State) storedBeforeIDs(f event.Fingerprint) (bool, error) {
	first, found, err := c.findEvent(idOf(&f))
	if err != nil || found != f {
		return false, err
	}
	last, err := parseLastBeforeIDs(c.tx.Get(c.tables.meta, beforeIDsKey))
	return first <= last, err
}
