package core

import (
	"bytes"
	"fmt"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
)

// Older workers and nodes count the ids of their events, so two sites give one source and id to different
// events. The window therefore knows a copy of such an event by its first cluster too.

// defaultSources begin the sources of the events of handlers, steps and fires.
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

// fingerprintOfCopy returns the fingerprint under which the window knows a copy with an origin. The copy's
// refusal, if it has one, moves along.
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

// storedBeforeIDs reports whether the window has an equal event from a time when it knew no clusters. A new
// link or a second way may bring that event again.
func (c *State) storedBeforeIDs(f event.Fingerprint) (bool, error) {
	first, found, err := c.findEvent(idOf(&f))
	if err != nil || found != f {
		return false, err
	}
	last, err := parseLastBeforeIDs(c.tx.Get(c.tables.meta, beforeIDsKey))
	return first <= last, err
}
