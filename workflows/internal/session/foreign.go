package session

import (
	"slices"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// beginStarts is called before a commit is sent. It reports false if the commit records the start of an
// at-most-once step, and the SDK's host is about to stop. The commit is then left to the next host.
// A run that has already recorded a start may go on, because its step begins only after these commits.
func (r *heldRun) beginStarts(a *run.Advance) bool {
	if r.foreign == nil || r.starting != nil || !slices.ContainsFunc(a.Records, machine.IsStart) {
		return true
	}
	r.starting = r.foreign.Starts().Begin()
	if r.starting == nil && r.driver.PostponesSteps() {
		r.starting = r.foreign.Starts().Join() // these steps would fail if their records were withheld too
	}
	return r.starting != nil
}

// endStarts says that each recorded start now has its attempt, or that the run has left.
func (r *heldRun) endStarts() {
	if r.starting != nil {
		r.starting()
		r.starting = nil
	}
}

// fits reports whether this process has enough memory to keep a run whose code is in an SDK. It checks only
// once, after that code has first run. Nothing is committed or started by then, so the run can be returned
// to the leader without losing work.
func (r *heldRun) fits() bool {
	first := r.foreign != nil && !r.admitted
	r.admitted = true
	return !first || r.foreign.Fits()
}
