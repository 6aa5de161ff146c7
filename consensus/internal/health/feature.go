package health

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/peercall"
	"github.com/edri-io/edri/consensus/internal/shared"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/internal/format/feature"
)

// The feature level of a cluster says which commands may be in its log, and how they work. It is part of the state, and
// begins at the level that the first members' binaries support. The leader raises it when every member, voter or not,
// has reported that it supports a higher level and does not hold the level. So no node gets a command that it does not
// know, in whatever order nodes are upgraded. A binary that does not support the cluster's level does not start.
//
// A hold is not stored. It still lasts while its member is down, because the level rises only with a recent report from
// each member. Package leader raises the level to feature.Floor regardless of reports and holds.

// Support is a node's part in the choice of the cluster's feature level.
type Support struct {
	Level uint32 // the highest feature level that the node's binary supports
	Holds bool   // the node has the setting hold-feature-level
}

// allowed returns the level to which the node lets the cluster rise.
func (s Support) allowed() uint32 {
	if s.Holds {
		return min(s.Level, feature.Floor)
	}
	return s.Level
}

// checkFeatureLevel raises the cluster's feature level if all nodes allow a higher level. The level does not rise while
// any node fails to send its health report.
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

// commonLevel returns the highest feature level that all cluster members allow. It returns 0 if a member has not
// reported recently, or has gone away since: it may return with another binary, or with a hold.
func (h *Health) commonLevel(servers []raft.Server, reports map[raft.ServerID]Report) uint32 {
	level := h.support.allowed()
	for _, s := range servers {
		if s.ID == h.ServerID {
			continue
		}
		r := reports[s.ID]
		if time.Since(r.at) > peercall.PulseFresh || !r.failed.IsZero() || !r.stopped.IsZero() {
			return 0
		}
		level = min(level, r.support.allowed())
	}
	return level
}

// ComingLevel returns the feature level that the cluster will probably have within seconds, or 0. Unlike commonLevel,
// it does not need a report from every node. If a node has had no time to answer, it is assumed to allow the same level
// as this node.
func (h *Health) ComingLevel() uint32 {
	level := h.support.allowed()
	for _, r := range h.Reports.All() {
		switch {
		case time.Since(r.at) <= peercall.PulseFresh:
			level = min(level, r.support.allowed())
		case time.Since(r.since) > peercall.PulseFresh:
			return 0
		}
	}
	return level
}

// FirstLevel returns the feature level that all members of a new cluster allow, or 0 if a member has not reported. If
// the cluster begins with that level, the first clients can already use all commands that the nodes support.
func (h *Health) FirstLevel(r *raft.Raft) uint32 {
	return h.commonLevel(r.GetConfiguration().Configuration().Servers, h.Reports.All())
}

// LevelHolders returns the sorted server ids of the members that hold the feature level below their binary's level. A
// member that is down counts with its last report.
func (h *Health) LevelHolders() []string {
	level := h.Core.Load().FeatureLevel()
	var holders []string
	if h.support.Holds && h.support.Level > level {
		holders = append(holders, string(h.ServerID))
	}
	for id, r := range h.Reports.All() {
		if r.support.Holds && r.support.Level > level {
			holders = append(holders, string(id))
		}
	}
	slices.Sort(holders)
	return holders
}

// AskBinaryLevel asks a node for the highest feature level that its binary supports. This node's Raft need not run.
func AskBinaryLevel(ctx context.Context, peers peercall.Requester, peer raft.ServerID) (uint32, error) {
	type answer struct {
		pulse Pulse
		err   error
	}
	answered := make(chan answer, 1)
	peers.Go(peer, peercall.KindPulse, nil, func(reply []byte, err error) {
		var p Pulse
		if err == nil {
			p, err = parsePulseReply(reply)
		}
		answered <- answer{p, err}
	})
	select {
	case a := <-answered:
		return a.pulse.support.Level, a.err
	case <-ctx.Done():
		return 0, ctx.Err()
	}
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
