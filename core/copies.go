package core

import (
	"errors"
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/core/internal/dedup"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/origin"
	"github.com/edri-io/edri/store"
)

// Arrives marks the next event that this operation appends as a copy from another cluster. The origin says where the
// event came from; see log.Record.
func (t *Tx) Arrives(origin string) { t.applier.origin = origin }

// copies holds the information for a commit whose events are copied from another cluster. It is unused in
// other commits.
type copies struct {
	origins  []string // for each remaining append, where its event came from
	machine  string
	conflict func(tx *Tx, origin string, encoded []byte, why *event.Error) error
}

// Copies marks the commit's following appends as copies from another cluster. Pass one origin for each append, in
// order, which says where its event came from. An append with an empty origin is skipped as a duplicate. If an append
// would fail with id_conflict, the conflict callback is called instead.
func (t *Tx) Copies(origins []string, conflict func(tx *Tx, origin string, encoded []byte, why *event.Error) error) {
	t.applier.copies = copies{origins, t.machine, conflict}
}

// appendCopy appends an event that was copied from another cluster. The next element of c.copies.origins says where the
// event came from.
func (c *applier) appendCopy(layer *store.Tx, a *codec.Append, f *event.Fingerprint) (codec.OpResult, error) {
	from := c.copies.origins[0]
	c.origin, c.copies.origins = from, c.copies.origins[1:]
	if from == "" {
		return codec.OpResult{Kind: codec.ResultAppended, Duplicate: true}, nil
	}
	known, err := c.fingerprintOfCopy(a, f, from)
	if err != nil {
		return codec.OpResult{}, err
	}
	r, err := c.append(nil, a, &known)
	if err == nil {
		return r, nil
	}
	var why *event.Error
	if !errors.As(err, &why) || why.Code != event.CodeIDConflict {
		return r, err
	}
	tx := Tx{applier: c, tx: layer, machine: c.copies.machine, table: c.tables.Of(c.copies.machine)}
	return codec.OpResult{Kind: codec.ResultAppended, Position: why.Position, Duplicate: true}, c.copies.conflict(&tx, from, a.Event, why)
}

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
