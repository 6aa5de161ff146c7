package consensus

import (
	"cmp"
	"slices"
	"strings"

	"github.com/hashicorp/raft"

	"github.com/edri-io/edri/consensus/internal/datadir"
	"github.com/edri-io/edri/consensus/internal/proposer"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/reasons"
)

// withAdmission lets the state machines refuse commits before the leader proposes them, and returns the remaining
// commits. It decodes only commits with an operation that needs such a check; see core.Mux.Admit.
func (w *writes) withAdmission(items []proposer.Queued) []proposer.Queued {
	if !slices.ContainsFunc(items, func(q proposer.Queued) bool { return q.Held }) {
		return items
	}
	var refusal *event.Error
	if w.env.Core.Load().Paused() {
		refusal = errPaused
	}
	admitted := make([]proposer.Queued, 0, len(items))
	for _, q := range items {
		if q.Held {
			if err := w.machines.Admit(q.Commit, refusal); err != nil {
				w.refuseAdmission(q, err)
				continue
			}
		}
		admitted = append(admitted, q)
	}
	return admitted
}

// refuseAdmission tells the caller that a state machine has refused its commit.
//
// The error no_responder may be wrong, because a follower may acknowledge a new subscription before the leader has
// applied it. So for that error, the leader catches up and checks again.
//
// If the commit then passes, the caller must retry. Proposing the commit that late would put it behind later commits of
// the same client session.
func (w *writes) refuseAdmission(q proposer.Queued, err *event.Error) {
	if !lacksResponder(err) {
		q.From.Refused(q.Index, err)
		return
	}
	commit := slices.Clone(q.Commit)
	w.whenApplied(func() {
		behind := event.Errorf(event.CodeUnavailable, reasons.SubscriptionsBehind)
		q.From.Refused(q.Index, cmp.Or(w.machines.Admit(commit, nil), behind))
	})
}

func lacksResponder(err *event.Error) bool {
	return err.Code == event.CodeNoResponder ||
		slices.ContainsFunc(err.Violations, func(v event.Violation) bool { return v.Err.Code == event.CodeNoResponder })
}

// withSpace refuses commits that store data if disk space is low, and returns the remaining commits. Internal commits
// always pass, and so do commits that only end or delete things. If there is enough space, the check costs one atomic
// load.
func (w *writes) withSpace(items []proposer.Queued) []proposer.Queued {
	refusal := w.noSpace.Load()
	if refusal == nil {
		return items
	}
	admitted := make([]proposer.Queued, 0, len(items))
	for _, q := range items {
		if !q.Own && w.machines.Stores(q.Commit) {
			q.From.Refused(q.Index, refusal)
		} else {
			admitted = append(admitted, q)
		}
	}
	return admitted
}

// withinLevel refuses the commits that need a higher feature level than the cluster has, and returns the rest. Below the
// floor it refuses all commits. The node that received the commits does this check, because the leader's binary may be
// too old to know them. Usually the cluster has this binary's level, and the check costs two comparisons.
func (w *writes) withinLevel(items []proposer.Queued) []proposer.Queued {
	if err := w.env.BelowFloor(); err != nil {
		proposer.RefuseAll(items, cmp.Or(w.outOfTouch(), err))
		return nil
	}
	level := w.env.Core.Load().FeatureLevel()
	if level >= w.level {
		return items
	}
	admitted := make([]proposer.Queued, 0, len(items))
	for _, q := range items {
		if needed := w.machines.NeededLevel(q.Commit); needed > level {
			q.From.Refused(q.Index, w.levelTooLow(needed, level))
		} else {
			admitted = append(admitted, q)
		}
	}
	return admitted
}

// outOfTouch returns an error with the code unavailable if this node may lag behind the cluster's feature level.
func (w *writes) outOfTouch() *event.Error {
	if err := w.env.InTouch(); err != nil {
		return event.AsError(err)
	}
	return nil
}

// levelTooLow returns the error for a commit that needs a higher feature level than this node has applied. If the level
// is about to rise, or may have risen already, the error tells the client to retry.
func (w *writes) levelTooLow(needed, level uint32) *event.Error {
	if w.levels.ComingLevel() >= needed {
		return event.Errorf(event.CodeUnavailable, "the commit needs feature level %d, which the cluster is about to reach; try again", needed)
	}
	if err := w.outOfTouch(); err != nil {
		return err
	}
	var holders []string
	for _, id := range w.levels.LevelHolders() {
		holders = append(holders, datadir.NodeName(raft.ServerID(id)))
	}
	if len(holders) > 0 {
		return event.Errorf(event.CodeInvalid, "the commit needs feature level %d, but the cluster is held at level %d: remove the setting hold-feature-level from %s",
			needed, level, strings.Join(holders, ", "))
	}
	return event.Errorf(event.CodeInvalid, "the commit needs feature level %d and the cluster has %d, until every node runs a version that supports it, "+
		"without the setting hold-feature-level", needed, level)
}
