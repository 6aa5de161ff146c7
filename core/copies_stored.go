package core

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
)

// This file serves links that copy stored events with counted ids.
//
// Older workers and nodes made event ids from a counter, so two clusters can have the same source and id for different
// events. If such an event is copied, duplicate detection therefore also compares the cluster that it came from.

// defaultSources are the prefixes of the default sources of events from handlers, steps and schedules.
var defaultSources = [...]string{"/subscriptions/", "/workflows/", "/edri/schedules"}

// maxCounterDigits is the number of digits of the largest 64-bit counter. An id that is made from a hash is longer.
const maxCounterDigits = 20

// isCounted reports whether an event's id looks as if an older worker or node made it from a counter. Such an event has
// a default source, and an id that begins with a number and a slash.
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

// fingerprintOfCopy returns the hashes that detect duplicates of an event copied from another cluster. If the event's
// id was made from a counter, the identity hash may change to include the cluster that the event came from. Any
// validation error recorded for the event (c.refusals) then gets the new identity too.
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

// storedBeforeIDs reports whether an equal recent event was stored below the feature level feature.DeliveryIDs. At
// those levels, an event's hashes did not include the cluster that it came from. The check is needed because a new link
// or a second route may deliver that event again.
func (c *State) storedBeforeIDs(f event.Fingerprint) (bool, error) {
	first, found, err := c.findEvent(idOf(&f))
	if err != nil || found != f {
		return false, err
	}
	last, err := parseLastBeforeIDs(c.tx.Get(c.tables.meta, beforeIDsKey))
	return first <= last, err
}
