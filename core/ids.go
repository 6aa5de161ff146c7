package core

import (
	"github.com/edri-io/edri/event"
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
