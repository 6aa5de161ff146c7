package machine

import (
	"fmt"
	"iter"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/shell"
	"github.com/edri-io/edri/internal/format/changes"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// An unfinished call may already have taken effect. If new code changes, renames or drops it, mending an input looks
// the same as skipping an item. So the run is paused, and asks a person (package changes).
// deploy_answers.go applies the answer.
//
// A change shows in one of two ways. The replay diverges at an event of the call, or it ends with a recorded call
// that the code has not made with the recorded input.

// divergenceDetails returns the Block.Details for a Divergence.
func divergenceDetails(d *run.Divergence) any {
	return struct {
		*run.Divergence
		Unfinished []changes.Call `json:"unfinished,omitempty"`
	}{d, run.Question(d)}
}

// ask adds a question to d, and the commands that answer it.
func (l *callLog) ask(d *run.Divergence, calls []changes.Call) {
	run.AskAbout(d, calls)
	same, other := changes.Choices(calls)
	answer := func(flag string, names []string) shell.Command {
		return shell.Edri("workflow answer", l.def.Name).Flag(flag, names...)
	}
	d.Remedy = fmt.Sprintf("if the new code does other work, run: %s", answer("other-work", other))
	if len(same) > 0 {
		d.Remedy = fmt.Sprintf("if it is the same work, run: %s\n%s", answer("same-work", same), d.Remedy)
	}
}

// findChangedCalls is called at the end of a replay. It asks about the unfinished calls that the code has not made
// with their recorded names and inputs.
func (l *callLog) findChangedCalls() *run.Divergence {
	c := &l.inputs
	made := make(map[uint64]askedCall, len(c.asked))
	inUse := make(map[ids.Hash]bool, len(c.asked))
	for _, call := range c.asked {
		made[call.seq] = call
		inUse[l.ids.bySeq[call.seq].hash] = true
	}
	shifted := c.shiftedInputs(made)
	var d *run.Divergence
	var calls []changes.Call
	for _, seq := range slices.Sorted(maps.Keys(c.recorded)) {
		was := c.recorded[seq]
		call, ok := made[seq]
		changed := changes.Call{Seq: seq, Kind: changes.Step, Name: l.ids.names[was.name], BeganMs: was.beganMs}
		asked := describe("", nil)
		switch {
		case ok && call.id.name == was.name && l.keepsWork(call, was):
			continue
		case ok && call.id.name == was.name:
			changed.Kind, changed.Name = call.kind, call.name
			if !shifted[was.input] && !shifted[call.id.input] {
				changed.Becomes = call.name
			}
			asked = call.String() + " with another input"
		case l.replay.followsRetriedFailure(was.at), c.protection.failed != nil:
			continue // the code's reaction to a failure, which a retry discards
		case inUse[was.hash]:
			changed.Moved = true
		case l.ops.open[seq] != nil:
			asked = describe(l.ops.open[seq].asking(), l.ops.open[seq].identity())
			if ok && call.kind == changes.Step && !c.isRecorded(l.ids.bySeq[seq].hash) {
				changed.Becomes = call.name
			}
		}
		if d == nil && !changed.Moved {
			d = &run.Divergence{Seq: seq, Revision: was.at, Recorded: fmt.Sprintf("the unfinished %s %d %q", changed.Kind, seq, changed.Name), Asked: asked}
		}
		if d == nil || len(calls) < changes.MaxCalls {
			calls = append(calls, changed)
		}
	}
	if d != nil {
		l.ask(d, calls)
	}
	return d
}

// shiftedInputs returns the inputs that the history records for one call, and that the code passes to another call.
// Neither of these calls can be the same work.
func (c *callInputs) shiftedInputs(made map[uint64]askedCall) map[uint64]bool {
	left := map[uint64]bool{}
	for seq, was := range c.recorded {
		if made[seq].id.input != was.input {
			left[was.input] = true
		}
	}
	shifted := map[uint64]bool{}
	for seq, call := range made {
		if left[call.id.input] && c.recorded[seq].input != call.id.input {
			shifted[call.id.input] = true
		}
	}
	return shifted
}

// keepsWork reports whether a call with its recorded name needs no question about its input.
func (l *callLog) keepsWork(call askedCall, was callID) bool {
	if was.at < l.answers.bySeq[call.seq].sameAt {
		l.recordAsSame(call)
		return true
	}
	// The cluster has executed a Send command in the commit that recorded it.
	return was.input == call.id.input || l.hasResult(call) || call.kind == callKinds[opSend]
}

func (c *callInputs) isRecorded(hash ids.Hash) bool {
	for _, id := range c.recorded {
		if id.hash == hash {
			return true
		}
	}
	return false
}

// AskAtDivergence adds a question to a replay's divergence, if the code differs at an unfinished call.
func (m *Machine) AskAtDivergence(history iter.Seq2[event.Recorded, error]) error {
	if m.outcome.halt == nil || !m.calls.inputs.protection.on || m.rules.version() < replayrules.Defaults07 {
		return nil
	}
	d, ok := m.outcome.halt.details.(*run.Divergence)
	if !ok || d.Input != "" || !m.outcome.halt.atCall {
		return nil
	}
	call := recordedCall{Call: changes.Call{Seq: d.Seq}}
	if d.Seq == 0 { // the code has ended where the history has its next step
		call.Seq = m.ops.last + 1
	}
	answer := m.calls.answers.bySeq[call.Seq]
	for e, err := range history {
		if err != nil {
			return fmt.Errorf("read history of run %s: %w", m.run.ID, err)
		}
		if e.Revision > answer.otherAt {
			call.read(&e, m.replay.undone[e.Revision] != 0)
		}
	}
	if !call.open {
		return nil
	}
	if o := m.ops.open[call.Seq]; o != nil && o.kind != opTimer && callKinds[o.kind] == call.Kind && !m.calls.isSameWork(o, d.Revision) {
		call.Becomes = o.name
	}
	m.calls.ask(d, []changes.Call{call.Call})
	return nil
}

// recordedCall follows one call through a history, without the workflow's code.
type recordedCall struct {
	changes.Call
	open  bool
	names []string // the names of steps that the history has spelled out
}

func (c *recordedCall) read(e *event.Recorded, undone bool) {
	c.names = append(c.names, ids.NamesOf(&e.Event)...)
	for call := range ids.CallsOf(&e.Event) {
		if call.Seq == c.Seq && c.Kind == "" {
			c.begin(changes.Step, "", e)
		}
		if i := slices.IndexFunc(c.names, func(name string) bool { return ids.NameSum(name) == call.Name }); call.Seq == c.Seq && i >= 0 {
			c.Name = c.names[i]
		}
	}
	kind, _ := strings.CutPrefix(e.Type, run.HistoryPrefix)
	switch kind {
	case run.KindCompleted, run.KindFailed, run.KindCanceled, run.KindContinued:
		c.open = false
	}
	var data struct {
		identity
		RetryIn string `json:"retry_in"`
		Blocks  bool   `json:"blocks"`
		Grace   bool   `json:"grace"`
	}
	if jsonvalue.Decode(e.Data, &data) != nil || data.Seq != c.Seq {
		return
	}
	switch kind {
	case run.KindStepStarted, run.KindStepHeartbeat, run.KindPermitAsked:
		c.begin(changes.Step, data.Name, e)
	case run.KindStepFailed:
		c.begin(changes.Step, data.Name, e)
		c.open = undone || data.RetryIn != "" || data.Blocks
	case run.KindRequestSent:
		c.begin(changes.Request, data.Name, e)
	case run.KindEventAwaited:
		c.begin(changes.Event, data.Type, e)
	case run.KindChildStarted:
		c.begin(changes.Child, data.Type, e)
	case run.KindTimerSet:
		switch {
		case c.Kind == changes.Request: // the wait before its next attempt
			c.open = true
		case data.Grace:
			c.begin(changes.Timer, changes.GraceTimer, e)
		default:
			c.begin(changes.Timer, changes.Timer, e)
		}
	case run.KindTimerFired:
		c.open = c.open && c.Kind != changes.Timer
	case run.KindStepCompleted, run.KindStepResolved, run.KindPermitRefused, run.KindResponse, run.KindRequestExpired, run.KindEvent, run.KindChildCompleted, run.KindChildFailed:
		c.open = c.open && (undone || data.Blocks)
	case run.KindTimerCanceled, run.KindRequestDropped, run.KindEventDropped, run.KindRunStarted, run.KindSignalSent, run.KindEventDelayed:
		c.open = false
	case run.KindCallDropped:
		c.Call, c.open = changes.Call{Seq: c.Seq}, false
	}
}

func (c *recordedCall) begin(kind, name string, e *event.Recorded) {
	if c.Kind == "" {
		c.BeganMs = beganMs(e)
	}
	c.Kind, c.Name, c.open = kind, name, true
}

// beganMs returns the time at which an event was committed.
func beganMs(e *event.Recorded) int64 {
	if e.Stamp.IsZero() {
		return e.Time.UnixMilli()
	}
	return e.Stamp.UnixMilli()
}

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
	_ = jsonvalue.Decode(e.Data, &note) // other pauses have other details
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
