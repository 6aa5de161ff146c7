package workflows

import (
	"slices"

	"github.com/edri-io/edri/internal/format/run"
)

// beginStarts is called before a commit is sent. It reports false if the commit records the start of an
// at-most-once step, and the SDK's host is about to stop. The commit is then left to the next host.
// A run that has already recorded a start may go on, because its step begins only after these commits.
func (r *live) beginStarts(a *run.Advance) bool {
	if r.foreign == nil || r.starting != nil || !slices.ContainsFunc(a.Records, isStart) {
		return true
	}
	r.starting = r.foreign.Starts().Begin()
	if r.starting == nil && r.postponesSteps() {
		r.starting = r.foreign.Starts().Join() // these steps would fail if their records were withheld too
	}
	return r.starting != nil
}

// postponesSteps reports whether the record of a postponed step is not committed yet.
func (r *live) postponesSteps() bool {
	isPostponed := func(res *result) bool { return res != nil && res.postponed }
	return slices.ContainsFunc(r.results, isPostponed) || slices.ContainsFunc(r.batch, func(p pending) bool { return isPostponed(p.result) })
}

// endStarts says that each recorded start now has its task, or that the run has left.
func (r *live) endStarts() {
	if r.starting != nil {
		r.starting()
		r.starting = nil
	}
}

// joinStarts keeps a stopping host waiting until the SDK has been sent the task's step, or the task has ended.
func (t *task) joinStarts() {
	if t.foreign != nil && t.step.once() && !t.attached {
		t.foreign.Sent = t.r.foreign.Starts().Join()
	}
}

// hostStops returns a channel that is closed when the SDK's host prepares its stop. It returns nil unless the task is
// an at-most-once step of an SDK.
func (t *task) hostStops() <-chan struct{} {
	if t.foreign == nil || !t.step.once() {
		return nil
	}
	return t.r.foreign.Starts().Finishing()
}

// postpone records that an at-most-once step has not begun, although the history has its start. The next host then runs
// the step, instead of failing it with ErrorUnknown. It returns when that record is committed.
func (t *task) postpone() {
	now, committed := t.r.h.clock.Now(), make(chan struct{})
	t.r.post(func() {
		t.leave()
		res := &result{seq: t.seq, attempt: t.attempt, began: now, ended: now, err: run.Cancellation(notUnderWay), postponed: true}
		t.r.results = append(t.r.results, res)
	})
	t.r.afterCommit(func() { close(committed) })
	select {
	case <-committed:
	case <-t.ctx.Done():
	}
}
