package core

import (
	"encoding/hex"
	"fmt"
	"strconv"

	"github.com/edri-io/edri/core/internal/rows"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ids"
)

// Cluster returns the cluster's id, which stays the same after a restore from a backup.
func (t *Tx) Cluster() (event.Epoch, error) {
	lineage, err := t.Lineage()
	return lineage.Cluster(), err
}

// FreshKey returns a hash that is unique across all clusters and epochs. It uses up one number from the counter of
// unique ids (Tx.Incarnation).
func (t *Tx) FreshKey() (ids.Hash, error) {
	cluster, err := t.Cluster()
	if err != nil {
		return ids.Hash{}, err
	}
	return ids.Fresh(cluster, t.Epoch(), t.Incarnation()), nil
}

// beforeIDsKey is the key of a row in the table "meta". The row holds the position of the last event whose deliveries
// keep the old form of ids. That was the journal's last position when the cluster reached the feature level
// feature.DeliveryIDs. The row is absent if the position is 0.
var beforeIDsKey = []byte("before ids")

// noteLastBeforeIDs stores the journal's last position if the cluster is about to reach the feature level
// feature.DeliveryIDs. Deliveries of the events up to that position keep their old form of ids. Call it before raising
// the feature level.
func (c *applier) noteLastBeforeIDs(level uint32) {
	if c.meta.Feature < feature.DeliveryIDs && level >= feature.DeliveryIDs && c.meta.Mark.Last > 0 {
		c.table(c.tables.Meta).Put(beforeIDsKey, rows.BE8(uint64(c.meta.Mark.Last)))
	}
}

// LastBeforeIDs returns the journal's last position before the cluster reached the feature level feature.DeliveryIDs.
// That level changes how the ids of deliveries are made. Events up to this position keep the old form.
func (v *View) LastBeforeIDs() (event.Position, error) {
	return parseLastBeforeIDs(v.state.Get(v.tables.Meta, beforeIDsKey))
}

// LastBeforeIDs returns the position of the last event whose deliveries keep the old form of ids; see
// View.LastBeforeIDs.
func (t *Tx) LastBeforeIDs() (event.Position, error) {
	return parseLastBeforeIDs(t.tx.Get(t.applier.tables.Meta, beforeIDsKey))
}

func parseLastBeforeIDs(row []byte, err error) (event.Position, error) {
	if row == nil || err != nil {
		return 0, err
	}
	if len(row) != 8 {
		return 0, fmt.Errorf("%w: the last position before ids has %d bytes", rows.ErrCorrupt, len(row))
	}
	return event.Position(rows.Uint64(row)), nil
}

// EventID returns a new id for one of edri's own events.
func (t *Tx) EventID() string { return t.InEpoch(strconv.FormatUint(t.Incarnation(), 10)) }

// InEpoch adds a suffix to an id that is unique in this epoch, to make it unique across epochs and clusters.
func (t *Tx) InEpoch(id string) string {
	if t.Feature() < feature.EventIDs {
		return id
	}
	return id + "-" + hex.EncodeToString(t.applier.meta.Epoch[8:]) // skip the timestamp at the start of the epoch
}
