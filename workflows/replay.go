package workflows

import (
	"bytes"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
)

// A history is a sequence of inputs, each followed by the operations that the code asked for:
//
//	started  [timer.set, request.sent …]  signal.received  []  step.completed  [timer.set] …
//	 input        asked for                  input              input           asked for
//
// Replay feeds the inputs in order, and compares the operations that the code asks for with the
// recorded ones. At the last input, further operations are new.
//
// A reset may cut between an input and its operations. The code does not know of the cut: its
// operations at that input are partly before the reset and partly behind it, followed by those
// that the reset has asked for again.
//
//	signal.received  [timer.set]  reset  [child.started, timer.set]
//	                 asked for    cut    asked for   again
//
// Where the code was called with several inputs at once, or asked for the time, an event
// behind them says so: see replayrules.AllInputs and tape.go.

// replay is a machine's place in the recorded history.
type replay struct {
	// live: the past is over, or at its last input.
	live atomic.Bool
	// rules are those that a checked history shows; 0: it shows none. Foreign code decodes values by them.
	rules uint32
	// expected are the records after the input that is being fed which the code did not ask for
	// yet; more is the event behind it, which is an input; zero: there is none.
	expected []recorded
	more     recorded
	// undone are the failures that count no more, each with the revision of its retry. Where a reset
	// forgot it, that is 1: the step then begins anew at any reset.
	undone map[event.Revision]event.Revision
	// reset is the revision of the last reset that the code was given; 0: none.
	reset event.Revision
	// seen is the revision of the last event that was replayed.
	seen event.Revision
	// matched is the last operation that the history is known to agree with.
	matched uint64
	// foreign is the stack of the first goroutine that used the run's context and is not the
	// run's; nil: none did. tellForeign is told.
	foreign     atomic.Pointer[[]byte]
	tellForeign func()
}

// recorded is an event of a history.
type recorded struct {
	kind     string
	data     []byte
	time     time.Time
	revision event.Revision
}

// expects says that the code's next operation was recorded, or should have been.
func (r *replay) expects() bool { return len(r.expected) > 0 || !r.live.Load() }

// recorded reports whether the code has come to a record of a kind and number. A recorded
// operation is let through again, whatever the limits are now.
func (r *replay) recorded(kind string, seq uint64) bool {
	return len(r.expected) > 0 && r.expected[0].kind == kind && identityOf(r.expected[0].data).Seq == seq
}

// identity tells whether two records of a kind are of the same operation.
type identity struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
	Type    string `json:"type"`
	ID      string `json:"id"`
	Change  string `json:"change"`
}

func identityOf(data []byte) (id identity) {
	_ = json.Unmarshal(data, &id) // a record of others has none
	return id
}

// describe names a record for people.
func describe(kind string, data []byte) string {
	if kind == "" {
		return "nothing"
	}
	id := identityOf(data)
	var b strings.Builder
	b.WriteString(kind)
	if id.Seq > 0 {
		fmt.Fprintf(&b, " %d", id.Seq)
	}
	for _, s := range []string{id.Name, id.Type, id.ID, id.Change} {
		if s != "" {
			fmt.Fprintf(&b, " %q", s)
		}
	}
	if id.Attempt > 1 {
		fmt.Fprintf(&b, " (attempt %d)", id.Attempt)
	}
	return b.String()
}

// hold compares a record that the code asks for with the recorded one, and returns where that
// is.
func (m *machine) hold(kind string, data []byte) event.Revision {
	r := &m.replay
	if len(r.expected) == 0 {
		m.diverge(r.more, kind, data)
		return 0
	}
	next := r.expected[0]
	same := next.kind == kind
	if same && kind != KindAttributesSet && !bytes.Equal(next.data, data) {
		same = identityOf(next.data) == identityOf(data)
	}
	if !same {
		m.diverge(next, kind, data)
		return 0
	}
	r.expected = r.expected[1:]
	r.matched = m.seq
	return next.revision
}

// Divergence says that the code of a run asks for another operation than the recorded one.
type Divergence struct {
	// Seq is the number of the operation that was recorded, or asked for; 0: it has none.
	Seq uint64 `json:"seq"`
	// Revision is the place in the history.
	Revision event.Revision `json:"revision"`
	Recorded string         `json:"recorded"`
	Asked    string         `json:"asked"`
	// Input is InputChanged, InputMoved or InputAstray if only the digests of calls differ.
	Input string `json:"input,omitempty"`
	// Risk says what could happen if a person accepts an InputAstray.
	Risk string `json:"risk,omitempty"`
}

const reasonDivergence = "divergence"

func (d *Divergence) Error() string {
	text := fmt.Sprintf("the workflow's code diverges from the history at revision %d: recorded %s, asked for %s", d.Revision, d.Recorded, d.Asked)
	if d.Risk != "" {
		text += "; " + d.Risk
	}
	return text
}

// diverge halts the machine.
func (m *machine) diverge(was recorded, kind string, data []byte) {
	d := &Divergence{Revision: was.revision, Recorded: describe(was.kind, was.data), Asked: describe(kind, data)}
	d.Seq = identityOf(was.data).Seq
	if d.Seq == 0 {
		d.Seq = identityOf(data).Seq
	}
	m.fail(&fault{reason: reasonDivergence, details: d, err: d})
}

// open returns the ops that are not done.
func open(ops []*op) []*op {
	kept := ops[:0]
	for _, o := range ops {
		if !o.done {
			kept = append(kept, o)
		}
	}
	clear(ops[len(kept):])
	return kept
}

// Check replays a recorded history with other code. It returns a *Divergence if the code asks for
// another operation than the recorded one, or passes it another input. It returns an *Error if the code
// panics or cannot decode a recorded value. A run can continue with the code if the error is nil,
// or a Divergence with InputChanged. For a failed run, InputAstray says that its retry would be paused.
func Check(d Defined, history []event.Recorded) error {
	def := d.definition()
	if def.err != nil {
		return def.err
	}
	run := Run{Type: def.name, Version: def.version}
	if wasReset(history) {
		run.Rules = replayrules.Current // the code may not have been called since
	}
	m := newMachine(def, run, DefaultStuckAfter)
	defer m.close()
	if slices.ContainsFunc(history, func(e event.Recorded) bool { return ids.BeginsCounting(&e.Event) }) {
		m.replay.rules = replayrules.HashedIDs // see announcesCounts
	}
	m.inputs.protection.on = true
	if slices.ContainsFunc(history, func(e event.Recorded) bool { return e.Type == HistoryPrefix+KindFailed }) {
		m.inputs.protection.failed = map[uint64]bool{}
	}
	events := func(yield func(event.Recorded, error) bool) {
		for _, e := range history {
			if !yield(e, nil) {
				return
			}
		}
	}
	if err := m.learn(events); err != nil {
		return err
	}
	if err := m.replayAll(events, time.Time{}); err != nil {
		return err
	}
	m.callLeft(time.Time{})
	if m.halt != nil && m.halt.reason == reasonDivergence && len(m.inputs.protection.failed) > 0 {
		if d := m.findAstray(); d != nil { // a retry cuts off the code's reaction to the failure, which may differ
			return d
		}
	}
	if m.halt != nil {
		return m.halt.err
	}
	if d := m.inputs.firstChange(); d != nil {
		return d
	}
	return nil
}

// wasReset reports whether the last input of a history is a reset.
func wasReset(history []event.Recorded) bool {
	for _, e := range slices.Backward(history) {
		if kind := strings.TrimPrefix(e.Type, HistoryPrefix); classOf(kind) != classNote {
			return kind == KindReset
		}
	}
	return false
}
