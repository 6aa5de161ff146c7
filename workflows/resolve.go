package workflows

import (
	"encoding/json"
	"slices"
)

// A person may give a step that is stuck its result or its error. That comes as an entry, so the code
// has it as if the step's function had returned it. The attempt that is under way ends, and
// its own result is dropped: entries come before results, and the cluster refuses the advance of a
// worker that has not seen the entry yet.

// QueryOpenSteps is a built-in query that lists a run's steps that have no result yet. Its input
// may have a step's name and a result. The query then checks that the code can decode that result.
const QueryOpenSteps = "edri.steps"

type openStepsQuery struct {
	Name   string          `json:"name"`
	Result json.RawMessage `json:"result"`
}

type openSteps struct {
	Steps []openStep `json:"steps"`
	// Refusal says why the code could not take the result.
	Refusal string `json:"refusal,omitempty"`
}

type openStep struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
}

// applyResolved ends a step by what a person gave it, unless it has ended already.
func (m *machine) applyResolved(in input, r StepResolved) {
	m.resolved = true
	o, undone := m.resolvedStep(r), m.replay.undone[in.at] != 0
	if o == nil || undone && m.replay.reset > in.at {
		return // it has ended, or has begun anew in the same call
	}
	if o.state == opBackoff {
		m.emitSeq(KindTimerCanceled, o.seq, CancelTimer{o.seq})
	}
	m.dropPermit(o)
	if undone {
		// The run failed by this error, and was retried: the step has all its attempts again.
		if o.state == opAsked {
			m.underway--
		}
		o.state, o.blockedBy = opBlocked, r.Error
		return
	}
	if r.Error != nil {
		o.resolve(nil, r.Error)
	} else {
		o.resolve(r.Result, nil)
	}
	if in.at == 0 {
		m.blockAgain()
	}
}

func (m *machine) resolvedStep(r StepResolved) *op {
	if r.Seq != 0 {
		if o := m.ops[r.Seq]; o != nil && o.kind == opStep && o.name == r.Name {
			return o
		}
		return nil
	}
	for _, o := range m.openSteps() {
		if o.name == r.Name {
			return o
		}
	}
	return nil
}

// blockAgain says which other steps block the run, which goes on for one of them.
func (m *machine) blockAgain() {
	for _, o := range m.openSteps() {
		if o.state == opBlocked {
			m.blocks = append(m.blocks, stepBlocked{o.seq, o.name, o.blockedBy})
		}
	}
}

// stillBlocks drops steps from blocks that block the run no more, and repeated ones.
func (m *machine) stillBlocks() {
	seen := map[uint64]bool{}
	m.blocks = slices.DeleteFunc(m.blocks, func(b stepBlocked) bool {
		o := m.ops[b.Seq]
		over := o == nil || o.state != opBlocked || seen[b.Seq]
		seen[b.Seq] = true
		return over
	})
}

// endResolved ends the attempts at steps whose results a person gave.
func (r *live) endResolved() {
	for seq, t := range r.tasks {
		if r.m.ops[seq] == nil {
			t.drop()
		}
	}
}

// respond answers a query: the run's own, or that for its open steps.
func (m *machine) respond(name string, input json.RawMessage) (json.RawMessage, *Error) {
	if name != QueryOpenSteps || m.queries[name] != nil {
		return m.query(name, input)
	}
	var q openStepsQuery
	if err := decode(input, &q); err != nil {
		return nil, undecodable("input of query "+name, err)
	}
	answer := openSteps{Steps: []openStep{}}
	for _, o := range m.openSteps() {
		answer.Steps = append(answer.Steps, openStep{o.seq, o.name, o.attempt})
		if o.name != q.Name || q.Result == nil {
			continue
		}
		// The type may have a method for it, which is the user's.
		if err := m.look(func() error { return o.step.check(q.Result) }); err != nil {
			answer.Refusal = err.Message
		}
	}
	return mustMarshal(answer), nil
}
