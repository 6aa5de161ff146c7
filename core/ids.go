package core

import (
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
)

// Cluster returns the cluster's id, which a restore keeps.
func (t *Tx) Cluster() (event.Epoch, error) {
	lineage, err := t.Lineage()
	return lineage.Cluster(), err
}

// FreshKey returns a key that no cluster and no epoch has made before. It uses an incarnation.
func (t *Tx) FreshKey() (ids.Hash, error) {
	cluster, err := t.Cluster()
	if err != nil {
		return ids.Hash{}, err
	}
	return ids.Fresh(cluster, t.Epoch(), t.Incarnation()), nil
}
