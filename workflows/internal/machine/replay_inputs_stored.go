package machine

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// This file serves only runs from before replayrules.Defaults07. deploy_questions.go has the rule for the other runs.
//
// A recorded call, such as a step, that has no result may already have taken effect under its effect id.
// New code may change the call's input, or insert other work before it. The id may then "go astray": it no
// longer belongs to the same work. The run is paused only in these two cases:
//
//  1. A call with another name and the same input is in a step's place. If the step was only renamed, the
//     same work gets a second id.
//  2. The call has another input, although finished calls of its name exist and are all unchanged. If the
//     code skips an item of a list, the next item gets its id.

// guessAstray describes the first call, such as a step, whose effect id may no longer belong to the same
// work. If an operator has accepted that risk for a step, the step gets a new id instead.
func (l *callLog) guessAstray() *run.Divergence {
	c := &l.inputs
	if l.outcome.end != nil && c.protection.failed == nil {
		return nil
	}
	var unchanged map[[2]string]bool
	for _, call := range c.asked {
		was, ok := c.recorded[call.seq]
		if !ok || was.input == call.id.input || l.hasResult(call) {
			continue
		}
		accepted := was.at < c.protection.accepted
		if was.name != call.id.name {
			if !accepted && l.looksRenamed(call, was) {
				return renamedCall(call, was)
			}
			continue
		}
		if unchanged == nil {
			unchanged = l.unchangedNames()
		}
		// Only a step can get a new effect id. For a request or a child run it is too late: the cluster has
		// sent or started it.
		getsID := call.kind == callKinds[opStep] && l.rules.showsHashes()
		switch o := l.ops.open[call.seq]; {
		case !unchanged[[2]string{call.kind, call.name}]:
		case !accepted:
			return replacedCall(call, was, getsID)
		case getsID && o != nil:
			delete(c.recorded, o.seq)
			l.ids.forget(o.seq)
			l.ids.give(o)
			o.heartbeat = nil
		}
	}
	return nil
}

// forgetHeartbeats is called when a replay reads a new effect id for a step. It discards the earlier
// heartbeats, because they describe other work.
func (l *callLog) forgetHeartbeats(seq uint64, before event.Revision) {
	p := &l.inputs.protection
	if p.renewed == nil {
		p.renewed = map[uint64]event.Revision{}
	}
	p.renewed[seq] = before
	if o := l.ops.open[seq]; o != nil {
		o.heartbeat = nil
	}
}

// unchangedNames groups the finished calls (steps, requests and so on) by kind and name. For each group, it reports
// whether all inputs match the history.
//
// It skips Send commands, which have no names. It also skips names for which the run has already continued with a
// changed input.
func (l *callLog) unchangedNames() map[[2]string]bool {
	c := &l.inputs
	unchanged := map[[2]string]bool{}
	for _, call := range c.asked {
		was, ok := c.recorded[call.seq]
		if !ok || !l.hasResult(call) || call.kind == callKinds[opSend] || slices.Contains(c.noted, call.name) {
			continue
		}
		name := [2]string{call.kind, call.name}
		if soFar, seen := unchanged[name]; soFar || !seen {
			unchanged[name] = was.input == call.id.input
		}
	}
	return unchanged
}

// looksRenamed reports whether newly deployed code seems to have renamed a step. It compares the code's call with
// the call that the history records under the same number.
func (l *callLog) looksRenamed(call askedCall, was callID) bool {
	if was.value != call.id.value || !l.rules.showsHashes() || l.replay.followsRetriedFailure(was.at) {
		return false
	}
	for _, o := range l.ops.open {
		if l.hashOf(o) == was.hash {
			return false // the recorded step still exists under another number
		}
	}
	for _, other := range l.inputs.recorded {
		if other.hash == l.ids.bySeq[call.seq].hash {
			return false // this call is recorded under another number
		}
	}
	return true
}

func renamedCall(call askedCall, was callID) *run.Divergence {
	return &run.Divergence{
		Seq: call.seq, Revision: was.at, Input: run.InputAstray,
		Recorded: fmt.Sprintf("an unfinished step %d of another name", call.seq), Asked: call.String() + " with the same input",
		Risk: fmt.Sprintf("the %s %s would run with a new idempotency key, although it may have taken effect under another name", call.kind, call.name),
	}
}

func replacedCall(call askedCall, was callID, getsID bool) *run.Divergence {
	risk := "the %s %s would go on as the recorded call, so the work for its new input may never be done"
	if getsID {
		risk = "the %s %s would run with a new idempotency key, although it may have taken effect with its earlier input"
	}
	return &run.Divergence{
		Seq: call.seq, Revision: was.at, Input: run.InputAstray,
		Recorded: "the unfinished " + call.String(), Asked: call.String() + " with another input",
		Risk: fmt.Sprintf(risk, call.kind, call.name),
	}
}

// misplacedSignal returns the difference in the counts of a run with older rules, if a finished call has
// got another input too. A signal then reaches no call, or two calls.
func (m *Machine) misplacedSignal() *run.Divergence {
	if slices.ContainsFunc(m.calls.inputs.changed, m.calls.hasResult) {
		return m.inbox.taken.differs
	}
	return nil
}
