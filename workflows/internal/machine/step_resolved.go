package machine

import (
	"encoding/json"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// An operator may set the result or the error of a stuck step. The cluster sends that value to the run as an input,
// and the workflow's code sees it as if the step's function had returned it. The running attempt is canceled, and
// its result is dropped.
//
// The operator's value always wins, because the code gets the cluster's inputs before step results. Also, the
// cluster refuses a commit from a worker that has not seen the value.

type openStepsQuery struct {
	Name   string          `json:"name"`
	Result json.RawMessage `json:"result"`
}

type openSteps struct {
	Steps []openStep `json:"steps"`
	// Refusal says why the workflow's code could not decode the result.
	Refusal string `json:"refusal,omitempty"`
}

type openStep struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
}

// applyResolved ends a step with the result or the error that an operator has set, unless the step has already ended.
func (s *stepStates) applyResolved(in input, r run.StepResolved) {
	s.resolved = true
	o, undone := s.resolvedStep(r), s.replay.undone[in.at] != 0
	if o == nil || undone && s.replay.reset > in.at {
		return // the step has ended, or a reset among the same inputs has restarted it
	}
	if o.state == opBackoff {
		s.recorder.emitSeq(run.KindTimerCanceled, o.seq, run.CancelTimer{Seq: o.seq})
	}
	s.dropPermit(o)
	if undone {
		// This error failed the run, and a retry has discarded it. Block the step until the retry gives it new
		// attempts.
		if o.state == opAsked {
			s.underway--
		}
		o.state, o.blockedBy = opBlocked, r.Error
		o.restartsBy = s.replay.undone[in.at]
		return
	}
	if r.Error != nil {
		o.resolve(nil, r.Error)
	} else {
		o.resolve(r.Result, nil)
	}
	if in.at == 0 {
		s.blockAgain()
	}
}

func (s *stepStates) resolvedStep(r run.StepResolved) *Op {
	if r.Seq != 0 {
		if o := s.ops.open[r.Seq]; o != nil && o.kind == opStep && o.name == r.Name {
			return o
		}
		return nil
	}
	for _, o := range s.ops.openSteps() {
		if o.name == r.Name {
			return o
		}
	}
	return nil
}

// blockAgain reports the steps that are still blocked. When an operator sets the result of one step, the
// run resumes, so the other steps must block it again.
func (s *stepStates) blockAgain() {
	for _, o := range s.ops.openSteps() {
		if o.state == opBlocked {
			s.blocks = append(s.blocks, stepBlocked{o.seq, o.name, o.blockedBy})
		}
	}
}

// stillBlocks removes duplicates, and steps that are no longer blocked, from s.blocks.
func (s *stepStates) stillBlocks() {
	seen := map[uint64]bool{}
	s.blocks = slices.DeleteFunc(s.blocks, func(b stepBlocked) bool {
		o := s.ops.open[b.Seq]
		over := o == nil || o.state != opBlocked || seen[b.Seq]
		seen[b.Seq] = true
		return over
	})
}

// Respond answers a query with the code's handler, or answers the built-in QueryOpenSteps.
func (m *Machine) Respond(name string, input json.RawMessage) (json.RawMessage, *run.Error) {
	if name != run.QueryOpenSteps || m.handlers.queries[name] != nil {
		return m.handlers.query(name, input)
	}
	var q openStepsQuery
	if err := jsonvalue.Decode(input, &q); err != nil {
		return nil, jsonvalue.Undecodable("input of query "+name, err)
	}
	answer := openSteps{Steps: []openStep{}}
	for _, o := range m.ops.openSteps() {
		answer.Steps = append(answer.Steps, openStep{o.seq, o.name, o.attempt})
		if o.name != q.Name || q.Result == nil {
			continue
		}
		// Decode in read-only mode, because the user's type may have its own UnmarshalJSON.
		if err := m.handlers.look(func() error { return o.step.Check(q.Result) }); err != nil {
			answer.Refusal = err.Message
		}
	}
	return run.MustMarshal(answer), nil
}
