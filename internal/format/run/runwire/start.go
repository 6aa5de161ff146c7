package runwire

import (
	"encoding/json"
	"time"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/internal/format/run"
)

// StartMessage converts the start of a run to its protobuf message. It returns the error code "invalid" for
// an unknown policy.
func StartMessage(s run.Start) (*edriv1.StartRun, error) {
	if err := s.CheckPassSignal(); err != nil {
		return nil, err
	}
	return startMessage(s)
}

// startMessage is like StartMessage, but allows PassSignal together with Start.Cause. That is safe for a
// worker, which gives each run that it starts a unique cause.
func startMessage(s run.Start) (*edriv1.StartRun, error) {
	m := &edriv1.StartRun{
		Id: s.ID, Type: s.Type, Version: s.Version, Input: string(s.Input), Delay: int64(s.Delay), Timeout: int64(s.Timeout),
		Memo: string(s.Memo), Correlation: s.Correlation, Signal: SignalMessage(s.Signal), Priority: uint32(s.Priority), Cause: s.Cause,
		PassSignal: s.PassSignal, SameWorkflow: s.SameWorkflow,
	}
	var ok bool
	if m.Reuse, ok = reuses[s.Reuse]; !ok {
		return nil, event.Errorf(event.CodeInvalid, "reuse: there is no policy %q", s.Reuse)
	}
	if m.Conflict, ok = conflicts[s.Conflict]; !ok {
		return nil, event.Errorf(event.CodeInvalid, "conflict: there is no policy %q", s.Conflict)
	}
	if len(s.Attributes) > 0 {
		if err := run.CheckAttributes(s.Attributes); err != nil {
			return nil, err
		}
		b, err := json.Marshal(s.Attributes)
		if err != nil {
			return nil, event.Errorf(event.CodeInvalid, "attributes: %v", err)
		}
		m.Attributes = string(b)
	}
	return m, nil
}

// StartOf is the inverse of StartMessage.
func StartOf(m *edriv1.StartRun) (run.Start, error) {
	s := run.Start{
		ID: m.Id, Type: m.Type, Version: m.Version, Input: []byte(m.Input), Delay: time.Duration(m.Delay),
		Timeout: time.Duration(m.Timeout), Memo: []byte(m.Memo), Correlation: m.Correlation, Priority: int(m.Priority), Cause: m.Cause,
		PassSignal: m.PassSignal, SameWorkflow: m.SameWorkflow,
	}
	for policy, number := range reuses {
		if number == m.Reuse && policy != "" {
			s.Reuse = policy
		}
	}
	for policy, number := range conflicts {
		if number == m.Conflict && policy != "" {
			s.Conflict = policy
		}
	}
	if m.Signal != nil {
		s.Signal = &run.Signal{Name: m.Signal.Name, Input: []byte(m.Signal.Input)}
	}
	if m.Attributes == "" {
		return s, nil
	}
	if err := json.Unmarshal([]byte(m.Attributes), (*lossless.Attributes)(&s.Attributes)); err != nil {
		return s, event.Errorf(event.CodeInternal, "decode attributes: %v", err)
	}
	return s, nil
}

// ResetMessage returns the operation that makes the nodes reset a run. It takes the last revision that the caller
// has read (through), and the signals up to that revision that the new run receives again. It also takes the
// outcomes of the child runs that are not started again.
func ResetMessage(m *edriv1.ResetRun, number uint64, through event.Revision, signals []run.Signal, children []string) *edriv1.ResetRun {
	op := &edriv1.ResetRun{
		Children: children,
		Id:       m.Id, Number: number, Revision: m.Revision, Reason: m.Reason, DropSignals: m.DropSignals, Through: uint64(through),
	}
	for i := range signals {
		op.Signals = append(op.Signals, SignalMessage(&signals[i]))
	}
	return op
}

// SignalMessage converts a signal to its protobuf message. It returns nil if s is nil.
func SignalMessage(s *run.Signal) *edriv1.RunSignal {
	if s == nil {
		return nil
	}
	return &edriv1.RunSignal{Name: s.Name, Input: string(s.Input)}
}

var reuses = map[run.ReusePolicy]edriv1.StartRun_Reuse{
	"": edriv1.StartRun_ALWAYS, run.ReuseAlways: edriv1.StartRun_ALWAYS,
	run.ReuseIfFailed: edriv1.StartRun_IF_FAILED, run.ReuseNever: edriv1.StartRun_NEVER,
}

var conflicts = map[run.ConflictPolicy]edriv1.StartRun_Conflict{
	"": edriv1.StartRun_FAIL, run.ConflictFail: edriv1.StartRun_FAIL,
	run.ConflictUse: edriv1.StartRun_USE, run.ConflictTerminate: edriv1.StartRun_TERMINATE,
}
