package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"slices"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
)

// ContinueAsNew implements workflows.ContinueAsNew.
func ContinueAsNew(in any) error { return &run.Continuation{Input: in} }

// ContinueAsVersion implements workflows.ContinueAsVersion.
func ContinueAsVersion(version uint32, in any) error {
	return &run.Continuation{Input: in, Version: version}
}

func asContinued(err error) *run.Continuation {
	c := (*run.Continuation)(nil)
	errors.As(err, &c)
	return c
}

// isJoined reports whether err consists of several errors.
func isJoined(err error) bool {
	inner := run.Unwrap(err)
	return len(inner) > 1 || len(inner) == 1 && isJoined(inner[0])
}

// finish ends the run.
func (m *Machine) finish(result json.RawMessage, err error, next *run.Continuation) {
	if m.calls.holdEnd(func() { m.finish(result, err, next) }) {
		return
	}
	end := &run.End{Status: run.Completed, Result: result}
	kind, record := run.KindCompleted, run.EndRecord{Result: result}
	switch {
	case next != nil:
		if isJoined(err) && !m.replay.expects() {
			m.outcome.refuseCode(run.Invalid("the workflow has returned ContinueAsNew joined with another error, which the next run would lose: "+
				"handle that error, or return it alone: %v", err))
			return
		}
		var input json.RawMessage
		input, err = m.nextInput(next)
		if err == nil {
			kind, record = run.KindContinued, run.EndRecord{Input: input}
			end = &run.End{Status: run.Continued, Next: &run.Start{Type: m.def.Name, Version: next.Version, Input: input}}
			for _, s := range m.inbox.unread {
				end.Signals = append(end.Signals, run.Signal{Name: s.Name, Input: s.Input})
			}
			break
		}
		m.oversize.noteUnsentEnd(err)
		fallthrough
	case err != nil:
		e := run.ToRecorded(err)
		kind, record = run.KindFailed, run.EndRecord{Error: e}
		end = &run.End{Status: run.Failed, Err: e}
		if m.settling.cancelled && e.Type == run.ErrorCanceled {
			kind, end.Status = run.KindCanceled, run.Canceled
		}
		record.Compensated = m.compensations.hasCompensated()
	}
	m.co.leaveIfAbandoned()
	m.outcome.endAt = m.recorder.emit(kind, run.MustMarshal(record), *end)
	m.outcome.end = end
}

// acceptsInput reports whether the run may continue as new with a value of the type, which is nil for a nil value.
func (m *Machine) acceptsInput(got reflect.Type) bool {
	want := m.def.input
	isAny := want != nil && want.Kind() == reflect.Interface && want.NumMethod() == 0
	// A history may record that a run with the input type any has failed here.
	return got == want || isAny && !m.replay.recorded(run.KindFailed, 0)
}

func (m *Machine) nextInput(next *run.Continuation) (json.RawMessage, error) {
	if got := reflect.TypeOf(next.Input); next.Version == 0 && !m.acceptsInput(got) {
		return nil, &run.Error{Type: run.ErrorInvalid, Message: fmt.Sprintf("the input to continue with is a %v and not a %v", got, m.def.input)}
	}
	reader := lossless.SameType
	if next.Version == 0 && reflect.TypeOf(next.Input) != m.def.input {
		reader = lossless.Untyped
	}
	input, err := m.values.encodeSent("input to continue with", next.Input, reader)
	if size := len(input) + len(m.begun.Memo); err == nil && size > run.MaxPayload {
		return nil, run.TooLarge("input to continue with, and the memo that goes along", size, run.MaxPayload)
	}
	return input, err
}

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
