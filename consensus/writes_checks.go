package consensus

import (
	"cmp"
	"slices"

	"github.com/edri-io/edri/event"
)

// withAdmission refuses those of the items that a state machine does not admit, and
// returns the others. Only commits with an operation that an Admitter checks are decoded.
func (w *writes) withAdmission(items []queued) []queued {
	if !slices.ContainsFunc(items, func(q queued) bool { return q.held }) {
		return items
	}
	var refusal *event.Error
	if w.core.Load().Paused() {
		refusal = errPaused
	}
	admitted := make([]queued, 0, len(items))
	for _, q := range items {
		if q.held {
			if err := w.machines.Admit(q.commit, refusal); err != nil {
				w.refuseAdmission(q, err)
				continue
			}
		}
		admitted = append(admitted, q)
	}
	return admitted
}

// refuseAdmission passes on a machine's refusal. A follower may acknowledge a new subscription before
// the leader has applied it, so no_responder counts only if it still holds after that. Otherwise the
// caller must ask again: proposing the commit that late would change the order of its session.
func (w *writes) refuseAdmission(q queued, err *event.Error) {
	if !lacksResponder(err) {
		q.from.refused(q.index, err)
		return
	}
	commit := slices.Clone(q.commit)
	w.whenApplied(func() {
		behind := event.Errorf(event.CodeUnavailable, "the leader had not applied the last change of a subscription yet; ask it again")
		q.from.refused(q.index, cmp.Or(w.machines.Admit(commit, nil), behind))
	})
}

func lacksResponder(err *event.Error) bool {
	return err.Code == event.CodeNoResponder ||
		slices.ContainsFunc(err.Violations, func(v event.Violation) bool { return v.Err.Code == event.CodeNoResponder })
}

// withSpace refuses the items that need space if there is too little, before they are
// proposed. It returns the others: commits that end or delete things, and the cluster's
// own. Without low disks it is one atomic load.
func (w *writes) withSpace(items []queued) []queued {
	refusal := w.noSpace.Load()
	if refusal == nil {
		return items
	}
	admitted := make([]queued, 0, len(items))
	for _, q := range items {
		if !q.own && w.machines.Stores(q.commit) {
			q.from.refused(q.index, refusal)
		} else {
			admitted = append(admitted, q)
		}
	}
	return admitted
}

// withinLevel refuses those of the items that need a newer level than the
// cluster's. That is done where they enter, by a node that knows them: the leader's
// binary may be older. Where the cluster has this binary's level, which is the
// rule, it is one comparison.
func (w *writes) withinLevel(items []queued) []queued {
	level := w.core.Load().FeatureLevel()
	if level >= w.level {
		return items
	}
	admitted := make([]queued, 0, len(items))
	for _, q := range items {
		if needed := w.machines.NeededLevel(q.commit); needed > level {
			q.from.refused(q.index, w.levelTooLow(needed, level))
		} else {
			admitted = append(admitted, q)
		}
	}
	return admitted
}

// levelTooLow is the refusal of a commit that needs a newer level than the cluster's. If the
// level is about to rise, as in a cluster's first moments, the client is to try again.
func (w *writes) levelTooLow(needed, level uint32) *event.Error {
	if w.comingLevel() >= needed {
		return event.Errorf(event.CodeUnavailable, "the commit needs feature level %d, which the cluster is about to reach; try again", needed)
	}
	return event.Errorf(event.CodeInvalid,
		"the commit needs feature level %d and the cluster has %d, until every node runs a version that knows more", needed, level)
}
