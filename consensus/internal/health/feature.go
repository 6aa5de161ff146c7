package health

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// The feature level of a cluster says which commands may be in its log, and how they work. It is part of the state, and
// begins at the level that the first members' binaries support. The leader raises it when every member, voter or not,
// has reported that it supports a higher level. So no node gets a command that it does not know, in whatever order
// nodes are upgraded. A binary that does not support the cluster's level does not start.

// checkFeatureLevel raises the cluster's feature level if all nodes support a higher level. The level does not rise
// while any node fails to send its health report.
func (h *Health) checkFeatureLevel(servers []raft.Server, reports map[raft.ServerID]Report) {
	if !h.Leads() || time.Since(h.lastCheck.raised) < peercall.PulseInterval {
		return
	}
	level := h.commonLevel(servers, reports)
	if level <= h.Core.Load().FeatureLevel() || h.isChanging() {
		return
	}
	h.lastCheck.raised = time.Now()
	h.Logger.Info("raising the cluster's feature level", "level", level)
	h.writes.SubmitInternal(func(waiter uint64) []byte { return core.FeatureCommit(level, waiter) }, shared.LogRefusal(h.Logger, "raise the feature level"))
}

// commonLevel returns the highest feature level that all cluster members support, or 1 if a member has not reported
// recently.
func (h *Health) commonLevel(servers []raft.Server, reports map[raft.ServerID]Report) uint32 {
	level := h.level
	for _, s := range servers {
		if s.ID == h.ServerID {
			continue
		}
		r := reports[s.ID]
		if time.Since(r.at) > peercall.PulseFresh {
			return feature.First
		}
		level = min(level, r.feature)
	}
	return level
}

// ComingLevel returns the feature level that the cluster will probably have within seconds. Unlike commonLevel, it does
// not need a report from every node. If a node has had no time to answer, it is assumed to support the same level as
// this node.
func (h *Health) ComingLevel() uint32 {
	level := h.level
	for _, r := range h.Reports.All() {
		switch {
		case time.Since(r.at) <= peercall.PulseFresh:
			level = min(level, r.feature)
		case time.Since(r.since) > peercall.PulseFresh:
			return feature.First
		}
	}
	return level
}

// FirstLevel returns the commit that sets a new cluster's feature level, or nil for level 1. With that commit, the
// first clients can already use all commands that the nodes support.
func (h *Health) FirstLevel(r *raft.Raft) []byte {
	level := h.commonLevel(r.GetConfiguration().Configuration().Servers, h.Reports.All())
	if level == feature.First {
		return nil
	}
	return core.FeatureCommit(level, 0)
}

// isChanging reports whether a membership change is in progress. The change may add a node whose feature level is
// unknown.
func (h *Health) isChanging() bool {
	view := h.Core.View()
	defer view.Close()
	change, err := view.PendingChange()
	if err != nil {
		h.Logger.Warn("the change of the members that is under way is not known", "error", err)
	}
	return change != nil || err != nil
}
