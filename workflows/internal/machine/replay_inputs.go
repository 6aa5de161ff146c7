package machine

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// maxInputNotes is the largest number of KindInputChanged events in one run's history.
const maxInputNotes = 20

// callInputs compares the inputs of a run's calls, such as steps, with the digests in its history. It stays
// empty unless the run was replayed.
//
// A digest may be recorded after its call, and a later reset may invalidate it. So the comparison waits for the
// end of the replay.
type callInputs struct {
	strict   bool              // even a changed input (InputChanged) stops the workflow's code
	recorded map[uint64]callID // calls in the history that are not compared yet, by number
	asked    []askedCall       // calls of the code that are not compared yet
	changed  []askedCall
	// displaced has the calls whose input differs from the history. The map's key is the checksum of the
	// recorded input.
	displaced map[uint64]askedCall
	noted     []string // the names of the calls for which the history has a KindInputChanged event

	protection protection
}

// protection is the state that a replay needs to detect that an effect id no longer belongs to the same work.
type protection struct {
	// This flag enables the check that each effect id still belongs to the same work. It is false in replays that
	// only answer a query or test a retry, because they start no work.
	on bool
	// This set has the numbers of the failed steps and other calls, which a retry may start again. It is nil unless
	// the history of a failed run is checked.
	failed map[uint64]bool
	acceptance
}

type askedCall struct {
	seq        uint64
	kind, name string
	id         callID // id.at is set only if the call's input has changed
}

func (c askedCall) String() string {
	return strings.TrimSuffix(fmt.Sprintf("%s %d %q", c.kind, c.seq, c.name), ` ""`)
}

func (c *callInputs) read(seq uint64, id callID) {
	if c.recorded == nil {
		c.recorded = map[uint64]callID{}
		c.displaced = map[uint64]askedCall{}
	}
	if id.input != 0 {
		c.recorded[seq] = id
	}
}

// askInput remembers a call, such as a step, that the workflow's code makes, so that compareInputs can
// compare the call's input with the history.
func (l *callLog) askInput(o *Op) {
	c := &l.inputs
	if len(c.recorded)+len(c.changed) > 0 || !l.replay.live.Load() {
		c.asked = append(c.asked, askedCall{o.seq, callKinds[o.kind], o.name, o.data.id()})
	}
}

// cutInputs is called when a replay reaches a reset. Some steps and other calls count as new work from there on, so
// cutInputs forgets the recorded checksums of their inputs. cutIDs does the same for the hashes of effect ids.
func (l *callLog) cutInputs(cut, firstFailure event.Revision, isRetry bool) {
	maps.DeleteFunc(l.inputs.recorded, func(seq uint64, id callID) bool {
		if isRetry {
			return seq > l.ops.last && firstFailure <= id.at && id.at < cut
		}
		// Also forget the calls that came after a failure which a retry has discarded. The reset has replaced the
		// key for their hashes, so findShifted can no longer find them.
		return id.at < cut && (seq > l.ops.last || l.ops.open[seq] != nil || l.replay.followsRetriedFailure(id.at))
	})
}

// compareInputs compares the inputs of the workflow's new calls, such as steps, with the history. It stops
// the code if a difference must pause the run. None of these calls has started yet.
func (m *Machine) compareInputs() {
	if m.outcome.halt != nil {
		return
	}
	d := m.findDifference()
	if d == nil {
		d = m.calls.findDroppedAtContinuation()
	}
	if d != nil {
		m.outcome.fail(&Fault{reason: reasonDivergence, details: d, err: d, keepsInputs: true})
	}
}

func (m *Machine) findDifference() *run.Divergence {
	c := &m.calls.inputs
	if len(c.asked)+len(c.recorded) == 0 {
		return nil
	}
	missing := m.calls.findMissing()
	astray := m.calls.findAstray()
	d := cmp.Or(m.calls.findMoved(c.takeAsked(), astray), m.misplacedSignal(), astray)
	if c.strict {
		return cmp.Or(d, missing, c.firstChange())
	}
	return d
}

// findAstray describes the first unfinished call, such as a step, whose effect id may no longer belong to the same work.
func (l *callLog) findAstray() *run.Divergence {
	switch p := &l.inputs.protection; {
	case !p.on:
		return nil
	case l.rules.version() < replayrules.Defaults07:
		return l.guessAstray()
	case l.outcome.endAt != 0 && p.failed == nil:
		return nil
	}
	return l.findChangedCalls()
}

func (l *callLog) hasResult(call askedCall) bool {
	return l.ops.open[call.seq] == nil && !l.inputs.protection.failed[call.seq]
}

// findMissing returns the first recorded call, such as a step, that the code has not made. Only a replay
// with callInputs.strict reports this, because new code may put other work before a step that is under way.
func (l *callLog) findMissing() *run.Divergence {
	c := &l.inputs
	if !c.strict {
		return nil
	}
	names := make(map[uint64]uint32, len(c.asked))
	for _, call := range c.asked {
		names[call.seq] = call.id.name
	}
	for _, seq := range slices.Sorted(maps.Keys(c.recorded)) {
		was := c.recorded[seq]
		if names[seq] == was.name || l.replay.followsRetriedFailure(was.at) {
			continue
		}
		d := &run.Divergence{Seq: seq, Revision: was.at, Recorded: fmt.Sprintf("another call %d", seq), Asked: describe("", nil)}
		if o := l.ops.open[seq]; o != nil {
			d.Asked = describe(o.asking(), o.identity())
		}
		return d
	}
	return nil
}

// takeAsked empties c.asked, and adds the calls (steps, requests and so on) whose inputs differ from the
// history to c.changed. It returns the calls that may have received another call's input.
func (c *callInputs) takeAsked() (suspects []askedCall) {
	known := len(c.changed)
	for _, call := range c.asked {
		was, ok := c.recorded[call.seq]
		delete(c.recorded, call.seq)
		switch {
		case !ok:
			suspects = append(suspects, call)
		case was.name != call.id.name:
			// New code has inserted this call before the recorded calls, so their numbers have changed.
			maps.DeleteFunc(c.recorded, func(seq uint64, id callID) bool { return seq > call.seq && id.at <= was.at })
			suspects = append(suspects, call)
		case was.input != call.id.input:
			call.id.at = was.at
			c.changed = append(c.changed, call)
			c.displaced[was.input] = call
		}
	}
	c.asked = nil
	if len(c.changed) > known {
		return slices.Concat(c.changed, suspects)
	}
	return suspects
}

// findMoved describes the first call that has got another call's recorded input. It leaves an input that moves between
// unfinished calls to the question in astray, if there is one.
func (l *callLog) findMoved(suspects []askedCall, astray *run.Divergence) *run.Divergence {
	asks := astray != nil && run.Question(astray) != nil
	for _, call := range suspects {
		if from, ok := l.inputs.displaced[call.id.input]; ok && (!asks || l.hasResult(call) || l.hasResult(from)) {
			return &run.Divergence{
				Seq: call.seq, Revision: from.id.at, Input: run.InputMoved,
				Recorded: "the input of " + from.String(), Asked: call.String() + " with that input",
			}
		}
	}
	return nil
}

// firstChange describes the first call whose input differs from the history. It returns nil if there is none.
func (c *callInputs) firstChange() *run.Divergence {
	if len(c.changed) == 0 {
		return nil
	}
	call := c.changed[0]
	return &run.Divergence{Seq: call.seq, Revision: call.id.at, Input: run.InputChanged, Recorded: call.String(), Asked: call.String() + " with another input"}
}

// noteChangedInputs adds KindInputChanged records to the run's next commit. They tell readers that a call, such as a
// step, got a different input in a replay. A history gets at most one such event for each name of a call.
func (d *Driver) noteChangedInputs(a *run.Advance) {
	c := &d.m.calls.inputs
	if d.m.outcome.halt != nil || len(a.Records) == 0 && d.m.steps.underway == 0 {
		return
	}
	var notes []run.Record
	for _, call := range c.changed {
		if len(c.noted) < maxInputNotes && !slices.Contains(c.noted, call.name) {
			c.noted = append(c.noted, call.name)
			d.log.Warn(warnings.ChangedCallInput, "the workflow's code has changed the input of a recorded call; check that the run skips or repeats no work",
				"run", d.run.ID, "workflow", d.run.Type, "call", call.String())
			data := run.MustMarshal(run.InputChange{Kind: call.kind, Name: call.name, First: call.seq})
			notes = append(notes, run.Record{Kind: run.KindInputChanged, Time: d.clock.Now(), Data: data})
		}
	}
	a.Records = slices.Insert(a.Records, 0, notes...)
}

// changedWait is a timer or a wait for an event whose arguments in a replay differ from the history. The cluster
// keeps waiting with the recorded arguments. Deploys may rely on that, so the run is not paused.
type changedWait struct {
	op              *Op
	recorded, asked string
}

// compareWait remembers a wait whose data differs from the next record in the history.
func (r *replay) compareWait(o *Op, kind string, data []byte) {
	// From replayrules.Defaults07 on, a wait for an event has data, and is compared like any other call.
	if o.kind != opTimer && o.kind != opEvent || o.data != nil || len(r.expected) == 0 {
		return
	}
	if was := r.expected[0].data; !bytes.Equal(was, data) && r.recorded(kind, o.seq) {
		r.changedWaits = append(r.changedWaits, changedWait{o, string(was), string(data)})
	}
}

// warnOfChangedWait logs the first changed wait that is still open after a replay.
func (d *Driver) warnOfChangedWait() {
	for _, wait := range d.m.replay.changedWaits {
		if !wait.op.done && d.m.outcome.halt == nil {
			d.log.Warn(warnings.ChangedWait, "the workflow's code has changed a wait that has begun; the run keeps the recorded duration or match",
				"run", d.run.ID, "workflow", d.run.Type, "recorded", wait.recorded, "asked", wait.asked)
			break
		}
	}
	d.m.replay.changedWaits = nil
}
