package core

import (
	"fmt"

	"github.com/edri-io/edri/core/internal/codec"
	"github.com/edri-io/edri/internal/format/feature"
)

// FeatureLevel is the highest feature level that this binary supports.
const FeatureLevel uint32 = feature.Newest

// TooOld returns the error for a binary that does not support the cluster's feature level.
func TooOld(cluster, binary uint32) error {
	return fmt.Errorf("%w: the cluster has feature level %d, this binary knows up to %d: run a newer one", ErrUndecodable, cluster, binary)
}

// raiseFeature raises the cluster's feature level (operation 106). It never lowers the level.
func (c *applier) raiseFeature(level uint64) error {
	if level > uint64(c.featureLevel) {
		return TooOld(uint32(level), c.featureLevel)
	}
	c.noteLastBeforeIDs(uint32(level))
	if err := c.keepEarlierPromises(uint32(level)); err != nil {
		return err
	}
	c.meta.Feature = max(c.meta.Feature, uint32(level))
	return nil
}

// FeatureLevel returns the cluster's feature level.
func (c *State) FeatureLevel() uint32 { return c.published.Load().Feature }

// NeededLevel returns the lowest feature level that allows an encoded commit. The commit must have its Seal.
//
// Only the levels that Operation.Since and Operation.SinceFor set count. All other operations are allowed at
// feature.Floor, below which a node proposes nothing.
func (m *Mux) NeededLevel(sealed []byte) uint32 {
	var few [4]codec.Op
	c := codec.Commit{Ops: few[:0]}
	needed := uint32(feature.First)
	if codec.DecodeSealed(&c, sealed) != nil {
		return needed // other checks reject a malformed commit
	}
	for _, o := range c.Ops {
		if e, ok := m.find(o.Number); ok {
			needed = max(needed, e.levelOfBody(o.Body))
		}
	}
	return needed
}
