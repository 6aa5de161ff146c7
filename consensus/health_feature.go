package consensus

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// The feature level of a cluster says which commands may be in its log, and how they
// work. It is part of the state and begins at the level that the first members' binaries
// apply. The leader raises it when every member, voter or not, has told that its binary
// applies more. So no node meets a command that it does not know, in whatever order nodes
// are upgraded; and a binary that is older than the level does not start.

// checkFeatureLevel raises the cluster's level when all members can apply more. A
// member that is silent holds it where it is.
func (h *health) checkFeatureLevel(servers []raft.Server, reports map[raft.ServerID]report) {
	if !h.leads() || time.Since(h.lastCheck.raised) < pulseInterval {
		return
	}
	level := h.commonLevel(servers, reports)
	if level <= h.core.Load().FeatureLevel() || h.isChanging() {
		return
	}
	h.lastCheck.raised = time.Now()
	h.logger.Info("raising the cluster's feature level", "level", level)
	h.writes.submitInternal(func(waiter uint64) []byte { return core.FeatureCommit(level, waiter) }, logRefusal(h.logger, "raise the feature level"))
}

// commonLevel is the newest level that the binaries of all members apply, 1 if one of
// them is silent.
func (h *health) commonLevel(servers []raft.Server, reports map[raft.ServerID]report) uint32 {
	level := h.level
	for _, s := range servers {
		if s.ID == h.serverID {
			continue
		}
		r := reports[s.ID]
		if time.Since(r.at) > pulseFresh {
			return feature.First
		}
		level = min(level, r.feature)
	}
	return level
}

// comingLevel is the level that the cluster is likely to have within seconds: commonLevel, but
// a member that this node has only begun to ask is taken to be like this one.
func (h *health) comingLevel() uint32 {
	level := h.level
	for _, r := range h.reports.all() {
		switch {
		case time.Since(r.at) <= pulseFresh:
			level = min(level, r.feature)
		case time.Since(r.since) > pulseFresh:
			return feature.First
		}
	}
	return level
}

// firstLevel returns the commit that gives a new cluster its feature level, nil for
// level 1. So its first users are not refused commands that every node knows.
func (h *health) firstLevel(r *raft.Raft) []byte {
	level := h.commonLevel(r.GetConfiguration().Configuration().Servers, h.reports.all())
	if level == feature.First {
		return nil
	}
	return core.FeatureCommit(level, 0)
}

// isChanging reports whether a change of the members is under way, by which a node
// may come that has told nothing yet.
func (h *health) isChanging() bool {
	view := h.core.View()
	defer view.Close()
	change, err := view.PendingChange()
	if err != nil {
		h.logger.Warn("the change of the members that is under way is not known", "error", err)
	}
	return change != nil || err != nil
}
