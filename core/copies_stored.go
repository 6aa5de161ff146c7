package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
)

// This file serves links that copy stored events with counted ids.
//
// Older workers and nodes made event ids from a counter, so two clusters can have the same source and id for different
// events. If such an event is copied, duplicate detection therefore also compares the cluster that it came from.

// fingerprintOfCopy returns the hashes that detect duplicates of an event copied from another cluster. If the event's
// id was made from a counter, the identity hash may change to include the cluster that the event came from. Any
// validation error recorded for the event (c.refusals) then gets the new identity too.
func (c *applier) fingerprintOfCopy(a *codec.Append, sealed *event.Fingerprint, from string) (event.Fingerprint, error) {
	f := *sealed
	if c.meta.Feature < feature.CountedCopies {
		return f, nil
	}
	h, err := event.ScanHeader(a.Event)
	if err != nil {
		return f, fmt.Errorf("%w: event: %w", ErrUndecodable, err)
	}
	if !dedup.IsCounted(&h) {
		return f, nil
	}
	stream := a.Stream
	if len(stream) == 0 {
		stream = h.DefaultStream()
	}
	if stored, err := c.storedBeforeIDs(dedup.InStream(f, string(stream))); stored || err != nil {
		return f, err
	}
	f.Identity = ids.Sum("copy", origin.First(from), sealed.Identity[:])
	c.refusals.Rename(codec.IDOf(sealed), codec.IDOf(&f))
	return f, nil
}

// storedBeforeIDs reports whether an equal recent event was stored below the feature level feature.DeliveryIDs. At
// those levels, an event's hashes did not include the cluster that it came from. The check is needed because a new link
// or a second route may deliver that event again.
func (c *applier) storedBeforeIDs(f event.Fingerprint) (bool, error) {
	first, found, err := c.recent.Find(codec.IDOf(&f))
	if err != nil || found != f {
		return false, err
	}
	last, err := parseLastBeforeIDs(c.tx.Get(c.tables.Meta, beforeIDsKey))
	return first <= last, err
}
