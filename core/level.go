package core

import (
	"fmt"

	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/ops"
	"github.com/edri-io/edri/internal/format/wire"
)

// level returns the feature level that an operation needs.
func (m *Mux) level(o op) uint32 {
	if e, ok := m.find(o.number); ok {
		return e.levelOfBody(o.body)
	}
	if o.number == ops.Append {
		if a, _ := decodeAppend(o.body); a.failIfDuplicate {
			return feature.FailDuplicates
		}
	}
	if o.number == ops.SetRule || o.number == ops.PassRules {
		return feature.RetentionRules
	}
	if o.number == ops.ArchiveRow || o.number == ops.OwnArchive {
		return feature.Archive
	}
	return feature.First
}

// TooOld returns the error for a binary that does not support the cluster's feature level.
func TooOld(cluster, binary uint32) error {
	return fmt.Errorf("%w: the cluster has feature level %d, this binary knows up to %d: run a newer one", ErrUndecodable, cluster, binary)
}

// FeatureCommit returns the commit that raises the cluster's feature level.
func FeatureCommit(level uint32, waiter uint64) []byte {
	return InternalCommit(ops.Feature, wire.AppendUint(nil, 2, uint64(level)), waiter)
}

// raiseFeature raises the cluster's feature level (operation 106). It never lowers the level.
func (c *State) raiseFeature(level uint64) error {
	if level > uint64(c.featureLevel) {
		return TooOld(uint32(level), c.featureLevel)
	}
	c.noteLastBeforeIDs(uint32(level))
	c.meta.Feature = max(c.meta.Feature, uint32(level))
	return nil
}

// FeatureLevel returns the cluster's feature level.
func (c *State) FeatureLevel() uint32 { return c.published.Load().Feature }

// NeededLevel returns the lowest feature level that allows an encoded commit. The commit must have its Seal.
func (m *Mux) NeededLevel(sealed []byte) uint32 {
	var few [4]op
	c := commit{ops: few[:0]}
	if decodeSealed(&c, sealed) != nil {
		return feature.First // other checks reject a malformed commit
	}
	needed := uint32(feature.First)
	if c.unsearched != 0 {
		needed = feature.Unsearched
	}
	if c.afterSuccess {
		needed = feature.AfterSuccess
	}
	for _, o := range c.ops {
		needed = max(needed, m.level(o))
		if o.number == ops.DeleteProducer {
			needed = max(needed, feature.DeleteProducers)
		}
		if hasLongNames(o) {
			needed = max(needed, feature.LongNames)
		}
	}
	return needed
}
