package machine

import (
	"fmt"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// A call that new code has dropped may have taken effect. If the code makes the same call later in this run, it gets its
// effect id back. The next run has other ids, so the run is paused before it continues as new. A retry that accepts
// RiskRepeat ends that pause.

// acceptance tracks whether an operator has accepted the risk of a changed effect id.
type acceptance struct {
	// paused is true if the run was last paused with a Divergence.Risk.
	paused bool
	// This is the revision at which an operator last accepted that risk, or 0. The acceptance covers all calls that were
	// recorded earlier.
	accepted event.Revision
	// renewed maps a call's number to the revision at which the call got a new effect id.
	renewed map[uint64]event.Revision
}

// read tracks the pauses and resumes in the history, to learn whether an operator has accepted the risk of
// repeated work. The operator's acceptance cannot be an ordinary input, because the replay would halt
// before it got to that input.
func (p *acceptance) read(kind string, e *event.Recorded) {
	if kind != run.KindPaused && kind != run.KindResumed {
		return
	}
	var note struct {
		Details struct {
			Risk   string    `json:"risk"`
			Accept run.Risks `json:"accept"`
		} `json:"details"`
	}
	_ = Decode(e.Data, &note) // other pauses have other details
	if p.paused && note.Details.Accept&run.RiskRepeat != 0 {
		p.accepted = e.Revision
	}
	p.paused = note.Details.Risk != ""
}

// droppedCalls returns the recorded calls, such as steps, that the current code has not made. It skips the
// code's reaction to a retried failure, which the retry drops on purpose.
func (l *callLog) droppedCalls() (dropped []callID) {
	if len(l.recorded) == 0 || !l.rules.hashed() {
		return nil
	}
	seen := make(map[ids.Hash]bool, len(l.made))
	for _, seq := range l.made {
		seen[l.ids.bySeq[seq].hash] = true
	}
	for _, id := range slices.Backward(l.recorded) {
		if !seen[id.hash] && !l.replay.followsRetriedFailure(id.at) {
			seen[id.hash] = true
			dropped = append(dropped, id)
		}
	}
	return dropped
}

// canceledChildren returns the children that an answer has dropped, and that the code has not started again. Their ids
// are never used again, so only the name and the input identify a new start.
func (l *callLog) canceledChildren() (children []callID) {
	for _, seq := range slices.Sorted(maps.Keys(l.answers.dropped)) {
		was := l.answers.dropped[seq]
		isAgain := func(made uint64) bool {
			id := l.ids.bySeq[made]
			return made >= seq && id.name == was.name && id.input == was.input
		}
		if l.answers.bySeq[seq].kind == changes.Child && !slices.ContainsFunc(l.made, isAgain) {
			children = append(children, was)
		}
	}
	return children
}

// findDroppedAtContinuation describes a dropped call that keeps the run from continuing as new. It returns nil for an end
// that the history already has.
func (l *callLog) findDroppedAtContinuation() *run.Divergence {
	p := &l.inputs.protection
	if !p.on || l.rules.version() < replayrules.Defaults07 || l.outcome.end == nil || l.outcome.end.Status != run.Continued || l.outcome.endAt != 0 {
		return nil
	}
	for _, id := range append(l.droppedCalls(), l.canceledChildren()...) {
		if id.at < p.accepted {
			continue
		}
		call := "call"
		if name := l.ids.names[id.name]; name != "" {
			call = fmt.Sprintf("step %q", name)
		}
		return &run.Divergence{
			Revision: id.at, Input: run.InputAstray, Recorded: "the dropped " + call, Asked: "continue-as-new",
			Risk: fmt.Sprintf("the next run could repeat the dropped %s with a new idempotency key, although it may have taken effect", call),
		}
	}
	return nil
}
