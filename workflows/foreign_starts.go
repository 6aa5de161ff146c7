package workflows

import "slices"

// beginStarts is called before a commit is sent. It reports false if the commit records the start of an
// at-most-once step, and the SDK's host is about to stop. The commit is then left to the next host.
// A run that has already recorded a start may go on, because its step begins only after these commits.
func (r *live) beginStarts(a *Advance) bool {
	if r.foreign == nil || r.starting != nil || !slices.ContainsFunc(a.Records, isStart) {
		return true
	}
	r.starting = r.foreign.Starts().Begin()
	return r.starting != nil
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
