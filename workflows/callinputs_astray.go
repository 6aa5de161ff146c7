package workflows

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// A recorded call without a result may have taken effect under its id. New code may change its input, or put
// other work before it. The run is paused only on one of two signs that the id goes astray:
//
//  1. A call with another name and the same input is in a step's place. If the step was only renamed, the
//     same work gets a second id.
//  2. The call has another input, although finished calls of its name exist and are all unchanged. If the
//     code skips an item of a list, the next item gets its id.

// protection is the state with which a replay notices that an effect id goes astray.
type protection struct {
	// on is false for queries and trials, which begin no work.
	on bool
	// failed has the calls that have ended with an error, which a retry may open again. It is nil unless
	// the history of a failed run is checked.
	failed map[uint64]bool
	// paused says that the last pause was for such a sign.
	paused bool
	// accepted is where a person has last accepted such a pause. That covers the calls recorded before it.
	accepted event.Revision
	// renewed says where a call has got another id, by its number.
	renewed map[uint64]event.Revision
}

// read takes an event of the history. A pause halts the replay before any new input, so the acceptance is no input.
func (p *protection) read(kind string, e *event.Recorded) {
	if kind != KindPaused && kind != KindResumed {
		return
	}
	var note struct {
		Details struct {
			Input  string `json:"input"`
			Accept Risks  `json:"accept"`
		} `json:"details"`
	}
	_ = decode(e.Data, &note) // other pauses have other details
	if p.paused && note.Details.Accept&RiskRepeat != 0 {
		p.accepted = e.Revision
	}
	p.paused = note.Details.Input == InputAstray
}

// findAstray returns the first sign that nobody has accepted. It gives the accepted steps their new ids.
func (m *machine) findAstray() *Divergence {
	c := &m.inputs
	if !c.protection.on || m.end != nil && c.protection.failed == nil {
		return nil
	}
	var unchanged map[[2]string]bool
	for _, call := range c.asked {
		was, ok := c.recorded[call.seq]
		if !ok || was.input == call.id.input || m.hasResult(call) {
			continue
		}
		accepted := was.at < c.protection.accepted
		if was.name != call.id.name {
			if !accepted && m.looksRenamed(call, was) {
				return renamedCall(call, was)
			}
			continue
		}
		if unchanged == nil {
			unchanged = m.unchangedNames()
		}
		getsID := call.kind == callKinds[opStep] && m.showsHashes() // the cluster has a request or a child already
		switch o := m.ops[call.seq]; {
		case !unchanged[[2]string{call.kind, call.name}]:
		case !accepted:
			return replacedCall(call, was, getsID)
		case getsID && o != nil:
			delete(c.recorded, o.seq)
			m.ids.forget(o.seq)
			m.ids.give(o)
			o.heartbeat = nil
		}
	}
	return nil
}

// forgetHeartbeats is called when a replay reads a call's new id. Earlier heartbeats tell of other work.
func (m *machine) forgetHeartbeats(seq uint64, before event.Revision) {
	p := &m.inputs.protection
	if p.renewed == nil {
		p.renewed = map[uint64]event.Revision{}
	}
	p.renewed[seq] = before
	if o := m.ops[seq]; o != nil {
		o.heartbeat = nil
	}
}

// showsHashes is hashed, also for a check, which knows the run's rules only from its history.
func (m *machine) showsHashes() bool { return m.hashed() || m.replay.rules >= replayrules.HashedIDs }

func (m *machine) hasResult(call askedCall) bool {
	return m.ops[call.seq] == nil && !m.inputs.protection.failed[call.seq]
}

// unchangedNames says for each kind and name of finished calls whether all have their recorded inputs. A name
// does not count if the run has gone on with a changed input before. Sends have no names.
func (m *machine) unchangedNames() map[[2]string]bool {
	c := &m.inputs
	unchanged := map[[2]string]bool{}
	for _, call := range c.asked {
		was, ok := c.recorded[call.seq]
		if !ok || !m.hasResult(call) || call.kind == callKinds[opSend] || slices.Contains(c.noted, call.name) {
			continue
		}
		name := [2]string{call.kind, call.name}
		if soFar, seen := unchanged[name]; soFar || !seen {
			unchanged[name] = was.input == call.id.input
		}
	}
	return unchanged
}

// looksRenamed reports whether a call may be the recorded step of its number, under another name.
func (m *machine) looksRenamed(call askedCall, was callID) bool {
	if was.value != call.id.value || !m.showsHashes() || m.followsRetriedFailure(was.at) {
		return false
	}
	for _, o := range m.ops {
		if m.hashOf(o) == was.hash {
			return false // the recorded step has only got another number
		}
	}
	for _, other := range m.inputs.recorded {
		if other.hash == m.ids.bySeq[call.seq].hash {
			return false // so has this call
		}
	}
	return true
}

func renamedCall(call askedCall, was callID) *Divergence {
	return &Divergence{
		Seq: call.seq, Revision: was.at, Input: InputAstray,
		Recorded: fmt.Sprintf("an unfinished step %d of another name", call.seq), Asked: call.String() + " with the same input",
		Risk: fmt.Sprintf("the %s %s would run with a new idempotency key, although it may have taken effect under another name", call.kind, call.name),
	}
}

func replacedCall(call askedCall, was callID, getsID bool) *Divergence {
	risk := "the %s %s would go on as the recorded call, so the work for its new input may never be done"
	if getsID {
		risk = "the %s %s would run with a new idempotency key, although it may have taken effect with its earlier input"
	}
	return &Divergence{
		Seq: call.seq, Revision: was.at, Input: InputAstray,
		Recorded: "the unfinished " + call.String(), Asked: call.String() + " with another input",
		Risk: fmt.Sprintf(risk, call.kind, call.name),
	}
}
