package cluster

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/server/explain"
)

// pulseInfo is how a member is, as JSON.
type pulseInfo struct {
	AgeSeconds       float64  `json:"age_seconds"`
	ClockSkewSeconds *float64 `json:"clock_skew_seconds,omitempty"`
	Stalled          bool     `json:"stalled"`
	DiskFreeBytes    uint64   `json:"disk_free_bytes,string"`
	DiskTotalBytes   uint64   `json:"disk_total_bytes,string"`
	DiskReserveBytes uint64   `json:"disk_reserve_bytes,string"`
	FeatureLevel     uint32   `json:"feature_level"`
	StateIndex       uint64   `json:"state_index,string"`
	StateHash        string   `json:"state_hash"`
}

// newPulseInfo returns nil for a member that has told nothing.
func newPulseInfo(p client.Pulse) *pulseInfo {
	if !p.Known {
		return nil
	}
	info := &pulseInfo{AgeSeconds: p.Age.Seconds(), Stalled: p.Stalled,
		DiskFreeBytes: p.DiskFree, DiskTotalBytes: p.DiskTotal, DiskReserveBytes: p.DiskReserve,
		FeatureLevel: p.FeatureLevel, StateIndex: p.StateIndex, StateHash: fmt.Sprintf("%016x", p.StateHash)}
	if p.ClockKnown {
		info.ClockSkewSeconds = new(p.ClockSkew.Seconds())
	}
	return info
}

// clockText is how far a clock is from the cluster's time.
func clockText(p client.Pulse) string {
	if !p.ClockKnown {
		return "-"
	}
	return fmt.Sprintf("%+.3fs", p.ClockSkew.Round(time.Millisecond).Seconds())
}

// diskText is the free space of a node's disk.
func diskText(p client.Pulse) string {
	switch {
	case p.DiskTotal == 0:
		return "-"
	case p.DiskFree < p.DiskReserve:
		return fmt.Sprintf("%d MiB of %d reserved", p.DiskFree>>20, p.DiskReserve>>20)
	}
	return fmt.Sprintf("%d MiB", p.DiskFree>>20)
}

// levelText is the cluster's feature level. It adds that the level is held, or else the binary's level if that is newer.
func levelText(s client.Status) string {
	if len(s.FeatureLevelHeldBy) > 0 {
		return fmt.Sprintf("%d, held", s.FeatureLevel)
	}
	if own := explain.OwnPulse(s); own.FeatureLevel > s.FeatureLevel {
		return fmt.Sprintf("%d, can %d", s.FeatureLevel, own.FeatureLevel)
	}
	return fmt.Sprint(s.FeatureLevel)
}

// holdText returns a line that names the members that hold the feature level, or "". It joins all answers, because a
// node of 0.7.0 reports no hold, and a node that has just started does not know a member that is down.
func holdText(answers []explain.Node) string {
	var names []string
	var level uint32
	for _, n := range answers {
		for _, id := range n.Status.FeatureLevelHeldBy {
			names = append(names, explain.Printable(id))
			level = n.Status.FeatureLevel
		}
	}
	if len(names) == 0 {
		return ""
	}
	slices.Sort(names)
	return fmt.Sprintf("\nThe feature level is held at %d by %s (setting hold-feature-level).\n", level, strings.Join(slices.Compact(names), ", "))
}
