package machine

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"sync/atomic"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// A history is a sequence of inputs, each followed by the operations that the workflow's code asked for:
//
//	started  [timer.set, request.sent …]  signal.received  []  step.completed  [timer.set] …
//	 input        asked for                  input              input           asked for
//
// Replay gives the workflow's code the inputs in order, and compares the operations that the code asks for
// with the recorded ones. After the last input, the code may also ask for new operations.
//
// A reset may cut the history between an input and its operations. The workflow's code does not notice the
// cut. Some operations for that input are then recorded before the reset, and the rest after it. They are
// followed by the operations that the reset has asked for again.
//
//	signal.received  [timer.set]  reset  [child.started, timer.set]
//	                 asked for    cut    asked for   again
//
// If the workflow's code was called with several inputs at once, or read the time, a KindCalled event
// follows these inputs. See replayrules.AllInputs and replay_tape.go.

// replay tracks how far a run's code has come in its recorded history.
type replay struct {
	// This flag is true once the replay has reached the last input of the history.
	live atomic.Bool
	// The list (expected) has the recorded operations that the workflow's code must still ask for after the current
	// input. The second field (more) is the next input in the history, or zero if there is none.
	expected []recorded
	more     recorded
	// undone has the failures that a later retry or reset discards. It maps the failure's revision to the retry's
	// revision.
	//
	// For a reset that is not a retry, the value is 1. The failed step then starts again at any reset.
	undone map[event.Revision]event.Revision
	// reset is the revision of the last reset that the workflow's code was given; 0: none.
	reset event.Revision
	// seen is the revision of the last event that was replayed.
	seen event.Revision
	// played is the revision of the last input that the workflow's code has got.
	played event.Revision
	// rests is true if the history shows that the code has run with its last inputs until it waited, and that all its
	// records were committed.
	rests bool
	// This is the number of the last operation that is known to match the history.
	matched uint64
	// changedWaits has the waits whose arguments differ from the history.
	changedWaits []changedWait
	// strayStack is the stack of the first goroutine that used the run's Context although it is not a coroutine, or
	// nil. onStrayGoroutine is called when that happens.
	strayStack       atomic.Pointer[[]byte]
	onStrayGoroutine func()
}

// recorded is an event of a history.
type recorded struct {
	kind     string
	data     []byte
	time     time.Time
	revision event.Revision
}

// expects reports whether the code's next operation must match a record in the history.
func (r *replay) expects() bool { return len(r.expected) > 0 || !r.live.Load() }

// noteRest updates replay.rests for the next event of the history.
func (r *replay) noteRest(kind string, e *event.Recorded) {
	switch {
	case kind == run.KindStarted, kind == run.KindReset: // the cluster writes these events before any code has run
		r.rests = false
	case classOf(kind) != classNote, kind == run.KindIDsRecorded:
		r.rests = !ids.HasMore(&e.Event)
	}
}

// recorded reports whether the next expected record has this kind and number. Callers use it to accept a
// recorded operation even if it would be refused now, such as a timer that is too long.
func (r *replay) recorded(kind string, seq uint64) bool {
	return len(r.expected) > 0 && r.expected[0].kind == kind && identityOf(r.expected[0].data).Seq == seq
}

// identity has the fields that must be equal if two records of one kind describe the same operation.
type identity struct {
	Seq     uint64 `json:"seq"`
	Name    string `json:"name"`
	Attempt int    `json:"attempt"`
	Type    string `json:"type"`
	ID      string `json:"id"`
	Change  string `json:"change"`
}

func identityOf(data []byte) (id identity) {
	_ = json.Unmarshal(data, &id) // data of another shape has an empty identity
	return id
}

// describe returns a short description of a record for error messages.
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

// describeRecord is like describe, but names a step that asks for a queue's permit as the code knows it.
func describeRecord(kind string, data []byte) string {
	if kind == run.KindPermitAsked {
		kind = "queued step"
	}
	return describe(kind, data)
}

const reasonDivergence = "divergence"

// diverge stops the run's code, because the code has asked for another operation than the history records. It takes
// the recorded event, and the kind and data of the new operation.
func (out *outcome) diverge(was recorded, kind string, data []byte) {
	d := &run.Divergence{Revision: was.revision, Recorded: describeRecord(was.kind, was.data), Asked: describeRecord(kind, data)}
	d.Seq = identityOf(was.data).Seq
	if d.Seq == 0 {
		d.Seq = identityOf(data).Seq
	}
	out.fail(&Fault{reason: reasonDivergence, details: d, err: d, atCall: true})
}

// open returns the operations that are not done.
func open(ops []*Op) []*Op {
	kept := ops[:0]
	for _, o := range ops {
		if !o.done {
			kept = append(kept, o)
		}
	}
	clear(ops[len(kept):])
	return kept
}

func HasFailed(history []event.Recorded) bool {
	return slices.ContainsFunc(history, func(e event.Recorded) bool { return e.Type == run.HistoryPrefix+run.KindFailed })
}

// wasReset reports whether the last input of a history is a reset.
func wasReset(history []event.Recorded) bool {
	for _, e := range slices.Backward(history) {
		if kind := strings.TrimPrefix(e.Type, run.HistoryPrefix); classOf(kind) != classNote {
			return kind == run.KindReset
		}
	}
	return false
}

// Check implements workflows.Check.
func Check(def *Definition, history []event.Recorded) error {
	if def.Err != nil {
		return def.Err
	}
	run := run.Run{Type: def.Name, Version: def.Version}
	if wasReset(history) {
		run.Rules = replayrules.AllInputs // the code may not have been called since the reset
	}
	m := New(def, run, Config{StuckAfter: DefaultStuckAfter, ComparesCalls: true})
	defer m.Close()
	m.rules.inferred = rulesOfHistory(history)
	if HasFailed(history) {
		m.calls.inputs.protection.failed = map[uint64]bool{}
	}
	events := eventsOf(history)
	if err := m.ReadRepairs(events); err != nil {
		return err
	}
	if err := m.Replay(events, time.Time{}); err != nil {
		return err
	}
	m.CallLeft(time.Time{})
	if m.outcome.halt != nil && m.outcome.halt.reason == reasonDivergence && len(m.calls.inputs.protection.failed) > 0 {
		// If an effect id may now belong to other work, report that problem first. Any other difference may lie
		// only in the code's reaction to the failure, which a retry discards.
		if d := m.calls.findAstray(); d != nil {
			return d
		}
	}
	if m.outcome.halt != nil {
		return m.outcome.halt.err
	}
	if d := m.calls.inputs.firstChange(); d != nil {
		return d
	}
	return nil
}

func eventsOf(history []event.Recorded) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) {
		for _, e := range history {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// followsRetriedFailure reports whether the history event with the given revision lies between a failure
// and the retry that discards that failure.
func (p *replay) followsRetriedFailure(at event.Revision) bool {
	for failure, retry := range p.undone {
		if failure <= at && at < retry {
			return true
		}
	}
	return false
}
