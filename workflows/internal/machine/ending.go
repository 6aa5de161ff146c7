package machine

import (
	"encoding/json"
	"errors"
	"fmt"
	"reflect"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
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
