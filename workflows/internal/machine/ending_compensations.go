package machine

import (
	"errors"
	"fmt"
	"slices"

	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// compensations are the functions that undo a failed run's work.
type compensations struct {
	undo       []func(Context) error
	undoing    bool   // the compensations have begun
	beforeUndo uint64 // the number of the last operation when they began

	// The parts of the machine that it uses.
	ops *opTable
}

// Compensate implements workflows.Compensate.
func Compensate(ctx Context, undo func(Context) error) {
	m := ctx.s.m
	m.enterChanging()
	m.compensations.undo = append(m.compensations.undo, undo)
	m.unfinished.add(unfinished.CompensationOwed, "", 1)
	m.co.leaveIfAbandoned() // the worker reports the owed compensations even if the code gets stuck next
}

// compensate calls the functions given to Compensate, the last first, and returns the run's
// error.
func (m *Machine) compensate(err error) error {
	failed := m.undoAll()
	if m.co.hasBranches() {
		// Only now do coroutines stop waiting for child runs that were left running. A child that completes
		// during the first compensations may need its own compensation.
		m.branches.released = true
		failed = append(failed, m.undoAll()...)
	}
	if len(failed) == 0 {
		return err
	}
	return run.WithSuffix(err, fmt.Sprintf("; compensation: %v", errors.Join(failed...)))
}

// undoAll stops the run's other coroutines and calls the compensations, until no new compensations are registered.
func (m *Machine) undoAll() (failed []error) {
	m.stopBranches()
	m.oversize.forgetCaught()
	for len(m.compensations.undo) > 0 && (!m.compensations.undoing || m.recorder.adopts(replayrules.ChangeCleanup)) {
		if !m.compensations.undoing {
			m.compensations.undoing, m.compensations.beforeUndo = true, m.ops.last
		}
		undo := m.compensations.undo
		m.compensations.undo = nil
		for _, f := range slices.Backward(undo) {
			m.co.leaveIfAbandoned()
			before := m.ops.last
			err := f(Context{&scope{m: m}})
			m.co.leaveIfAbandoned()
			m.branches.awaitCompensation(before)
			if err != nil {
				failed = append(failed, err)
				m.unfinished.add(unfinished.CompensationFailed, "", 1)
			}
			m.unfinished.add(unfinished.CompensationOwed, "", -1)
		}
		m.stopBranches()
	}
	return failed
}

// hasCompensated reports whether a compensation has asked for any work.
func (c *compensations) hasCompensated() bool { return c.undoing && c.ops.last > c.beforeUndo }

// compensates reports whether the code asked for the operation after the compensations had begun.
func (o *Op) compensates() bool {
	return o.m.compensations.undoing && o.seq > o.m.compensations.beforeUndo
}
