package workflows

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// Values of Divergence.Input.
const (
	// InputChanged says that the code passes another input to a recorded call. Only tests and checks fail for it.
	InputChanged = "changed"
	// InputMoved says that the code passes the recorded input of such a call to another call. The run is paused.
	InputMoved = "moved"
	// InputAstray says that a call without a result may lose its effect id, or leave it to other work. The run
	// is paused until the code fits again, or a retry accepts RiskRepeat.
	InputAstray = "astray"
)

// maxInputNotes is how many events of KindInputChanged a history gets.
const maxInputNotes = 20

// callInputs compares the inputs of a run's calls with the digests in its history. It stays empty
// unless the run was replayed.
//
// A digest may be recorded after its call, and a later reset may void it. So the comparison
// waits for the end of the replay.
type callInputs struct {
	strict   bool              // a changed input halts the machine too
	recorded map[uint64]callID // by seq; not compared yet
	asked    []askedCall       // not compared yet
	changed  []askedCall
	// displaced has the changed calls by their recorded digests.
	displaced map[uint64]askedCall
	noted     []string // the names that have an event of KindInputChanged

	protection protection
}

type askedCall struct {
	seq        uint64
	kind, name string
	id         callID // at is set once it is known to have changed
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

// askInput takes a call that the code makes.
func (m *machine) askInput(o *op) {
	c := &m.inputs
	if len(c.recorded)+len(c.changed) > 0 || !m.replay.live.Load() {
		c.asked = append(c.asked, askedCall{o.seq, callKinds[o.kind], o.name, o.data.id()})
	}
}

// cutInputs forgets the digests of the calls that are other work after a reset, as cutIDs does.
func (m *machine) cutInputs(cut, firstFailure event.Revision, isRetry bool) {
	maps.DeleteFunc(m.inputs.recorded, func(seq uint64, id callID) bool {
		if isRetry {
			return seq > m.seq && firstFailure <= id.at && id.at < cut
		}
		return id.at < cut && (seq > m.seq || m.ops[seq] != nil || m.followsRetriedFailure(id.at)) // findShifted needs the old key
	})
}

// compareInputs judges the calls that the code has made since the last comparison. None of them has begun.
func (m *machine) compareInputs() {
	c := &m.inputs
	if len(c.asked)+len(c.recorded) == 0 || m.halt != nil {
		return
	}
	missing := m.findMissing()
	astray := m.findAstray()
	d := cmp.Or(c.findMoved(c.takeAsked()), astray)
	if c.strict {
		d = cmp.Or(d, missing, c.firstChange())
	}
	if d != nil {
		m.fail(&fault{reason: reasonDivergence, details: d, err: d, keepsInputs: true})
	}
}

// findMissing returns the first recorded call that the code has not made. Only a strict replay minds that:
// new code may put other work before a step that is under way.
func (m *machine) findMissing() *Divergence {
	c := &m.inputs
	if !c.strict {
		return nil
	}
	names := make(map[uint64]uint32, len(c.asked))
	for _, call := range c.asked {
		names[call.seq] = call.id.name
	}
	for _, seq := range slices.Sorted(maps.Keys(c.recorded)) {
		was := c.recorded[seq]
		if names[seq] == was.name || m.followsRetriedFailure(was.at) {
			continue
		}
		d := &Divergence{Seq: seq, Revision: was.at, Recorded: fmt.Sprintf("another call %d", seq), Asked: describe("", nil)}
		if o := m.ops[seq]; o != nil {
			d.Asked = describe(o.asking(), o.identity())
		}
		return d
	}
	return nil
}

// takeAsked finds the changed calls. It returns the calls that may have another call's input.
func (c *callInputs) takeAsked() (suspects []askedCall) {
	known := len(c.changed)
	for _, call := range c.asked {
		was, ok := c.recorded[call.seq]
		delete(c.recorded, call.seq)
		switch {
		case !ok:
			suspects = append(suspects, call)
		case was.name != call.id.name: // new code has put this call before the recorded ones, which get other numbers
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

func (c *callInputs) findMoved(suspects []askedCall) *Divergence {
	for _, call := range suspects {
		if from, ok := c.displaced[call.id.input]; ok {
			return &Divergence{
				Seq: call.seq, Revision: from.id.at, Input: InputMoved,
				Recorded: "the input of " + from.String(), Asked: call.String() + " with that input",
			}
		}
	}
	return nil
}

// firstChange returns nil if all inputs are as recorded.
func (c *callInputs) firstChange() *Divergence {
	if len(c.changed) == 0 {
		return nil
	}
	call := c.changed[0]
	return &Divergence{Seq: call.seq, Revision: call.id.at, Input: InputChanged, Recorded: call.String(), Asked: call.String() + " with another input"}
}

// noteChangedInputs adds an event to an advance for each name whose calls have changed, unless the history has one.
func (r *live) noteChangedInputs(a *Advance) {
	c := &r.m.inputs
	if r.m.halt != nil || r.run.Feature < feature.RunKeys || len(a.Records) == 0 && r.m.underway == 0 {
		return
	}
	var notes []Record
	for _, call := range c.changed {
		if len(c.noted) < maxInputNotes && !slices.Contains(c.noted, call.name) {
			c.noted = append(c.noted, call.name)
			data := mustMarshal(InputChange{Kind: call.kind, Name: call.name, First: call.seq})
			notes = append(notes, Record{Kind: KindInputChanged, Time: r.h.clock.now(), Data: data})
		}
	}
	a.Records = slices.Insert(a.Records, 0, notes...)
}
