package machine

import (
	"encoding/json"
	"fmt"
	"iter"
	"slices"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/ids"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// tape buffers the events that a replay has read but not yet given to the workflow's code. It groups them into
// calls of the code, each with its inputs and the records that the code asked for.
//
// The buffer is needed because the KindCalled event, which joins several inputs into one call, comes after these
// inputs. So calls are replayed only when the code has asked for an operation and another input follows.
type tape struct {
	inputs, asked []recorded
	calls         []tapeCall
	bytes         int // total size of the inputs' data
}

// tapeCall is one call of the workflow's code in a replay's buffer (the tape). It stores the indexes at which the
// call ends in the lists tape.inputs and tape.asked.
type tapeCall struct {
	inputs, asked int
	at            time.Time
	live, held    bool
	ordered       bool
	undecoded     int
	notes         int // number of the call's KindCalled events
}

// begins returns where the i-th buffered call of the workflow's code starts in t.inputs and t.asked.
func (t *tape) begins(i int) (inputs, asked int) {
	if i == 0 {
		return 0, 0
	}
	return t.calls[i-1].inputs, t.calls[i-1].asked
}

// isReset reports whether the i-th buffered call of the workflow's code starts with a reset. The records
// after a reset may begin with the remaining operations of the previous call.
func (t *tape) isReset(i int) bool {
	input, _ := t.begins(i)
	return i > 0 && t.inputs[input].kind == run.KindReset
}

// isQuiet reports whether the buffered groups of inputs from index i on have caused no recorded operation.
func (t *tape) isQuiet(i int) bool {
	_, asked := t.begins(i)
	return len(t.asked) == asked
}

// forgetsLoss reports whether the inputs contain a KindWorkerLost event that a retry of the run discards.
//
// The workflow's code must not get that event together with an earlier retry. The event would be applied last, and
// would block the step's new attempt for ever.
func (p *replay) forgetsLoss(inputs []recorded) bool {
	return slices.ContainsFunc(inputs, func(r recorded) bool { return r.kind == run.KindWorkerLost && p.undone[r.revision] != 0 })
}

// resolvesStep reports whether the inputs contain a result or an error that a person has given to a step, and that the
// run keeps.
//
// The workflow's code must not get that input together with a later reset. The input would be applied last, so the reset
// would first record a start of the step that never happens.
func (p *replay) resolvesStep(inputs []recorded) bool {
	return slices.ContainsFunc(inputs, func(r recorded) bool { return r.kind == run.KindStepResolved && p.undone[r.revision] == 0 })
}

// isFull reports whether the buffered groups of inputs are complete and can be replayed. The argument is the kind
// of the next input.
func (t *tape) isFull(next string) bool {
	if len(t.calls) == 0 || next == run.KindReset {
		return false
	}
	return !t.isQuiet(len(t.calls) - 1)
}

func (t *tape) input(r recorded) {
	t.inputs, t.bytes = append(t.inputs, r), t.bytes+len(r.data)
	t.calls = append(t.calls, tapeCall{inputs: len(t.inputs), asked: len(t.asked)})
}

func (t *tape) ask(r recorded) {
	t.asked = append(t.asked, r)
	if n := len(t.calls); n > 0 {
		t.calls[n-1].asked = len(t.asked)
	}
}

// join merges the last inputs into one call of the workflow's code, as the KindCalled event r describes.
func (t *tape) join(r recorded) error {
	var record run.CallRecord
	if err := json.Unmarshal(r.data, &record); err != nil {
		return fmt.Errorf("read history: revision %d: decode %s: %w", r.revision, r.kind, err)
	}
	joined := tapeCall{inputs: len(t.inputs), asked: len(t.asked), at: record.Time, held: record.Held, ordered: record.Ordered, undecoded: record.Undecoded, notes: 1}
	for more := true; more && len(t.calls) > 0; {
		last := len(t.calls) - 1
		joined.notes += t.calls[last].notes
		t.calls = t.calls[:last]
		begin, _ := t.begins(last)
		more = len(t.inputs)-begin < record.Inputs
	}
	t.calls = append(t.calls, joined)
	return nil
}

func (t *tape) clear() {
	t.inputs, t.asked, t.calls, t.bytes = t.inputs[:0], t.asked[:0], t.calls[:0], 0
}

// Replay replays a history, after which the workflow's code can get new inputs. The code sees the given time for
// inputs that it has not handled before.
//
// Replay returns an error only if the history cannot be read. If the code differs from the history, it sets
// m.outcome.halt.
func (m *Machine) Replay(history iter.Seq2[event.Recorded, error], now time.Time) error {
	replay := m.replayHistory
	if m.code != nil {
		replay = m.code.replay
	}
	if err := replay(history, now); err != nil {
		return err
	}
	return m.AskAtDivergence(history)
}

func (m *Machine) replayHistory(history iter.Seq2[event.Recorded, error], now time.Time) error {
	if err := m.playHistory(history, now); err != nil {
		return err
	}
	m.values.judgeDoubt()
	if len(m.left) == 0 { // otherwise compare later: a reset in m.left may invalidate the recorded input checksums
		m.compareInputs()
	}
	return nil
}

func (m *Machine) playHistory(history iter.Seq2[event.Recorded, error], now time.Time) error {
	var t tape
	canceling := false
	for e, err := range history {
		if err != nil {
			return fmt.Errorf("read history of run %s: %w", m.run.ID, err)
		}
		kind, ok := strings.CutPrefix(e.Type, run.HistoryPrefix)
		if !ok {
			continue // not a workflow event
		}
		if m.run.ID == "" {
			m.run.ID = strings.TrimPrefix(e.Stream, run.HistoryStream(""))
		}
		if kind == run.KindStarted && m.position == 0 {
			m.position = e.Position
		}
		if canceling = canceling || kind == run.KindCancelRequested; kind == run.KindCanceled && !canceling {
			continue // the cluster canceled the run before its code was ever called
		}
		r := recorded{kind: kind, data: e.Data, time: e.Time, revision: e.Revision}
		m.replay.seen = e.Revision
		m.calls.readIDs(kind, &e)
		if m.values.decoding.countedFrom == 0 && ids.BeginsCounting(&e.Event) {
			m.values.decoding.countedFrom = e.Revision
		}
		m.inbox.taken.read(&e)
		m.replay.noteRest(kind, &e)
		switch classOf(kind) {
		case classNote:
		case classAsked:
			t.ask(r)
		case classCall:
			if err := t.join(r); err != nil {
				return err
			}
		case classInput:
			if t.isFull(kind) {
				if !m.play(&t, 0, len(t.calls), r) {
					return nil
				}
				t.clear()
			}
			if m.code != nil && !t.shorten(tapeBytes, func(n int, next recorded) bool { return m.play(&t, 0, n, next) }) {
				return nil
			}
			t.input(r)
		}
	}
	if len(t.inputs) == 0 {
		return fmt.Errorf("history of run %s: has no beginning", m.run.ID)
	}
	m.playEnd(&t, now)
	return nil
}

// playEnd replays the last inputs of a history. If the workflow's code produced nothing from the last
// inputs, or may never have seen them, these inputs stay in m.left until the code next runs.
func (m *Machine) playEnd(t *tape, now time.Time) {
	last := len(t.calls) - 1
	m.replay.rests = m.replay.rests && !t.calls[last].held
	played, called, isNew := 0, last, m.run.Rules >= replayrules.AllInputs && m.run.Advance == 0
	if isNew {
		// A reset may have cut the history between inputs that the workflow's code got together.
		for called > 0 && t.isQuiet(called-1) {
			called--
		}
		// Replay two inputs separately if the workflow's code had to ask for a step between them. Asking for a step
		// leaves no record.
		for ; called < last; called++ {
			if t.isReset(called) {
				continue // a reset is replayed together with the inputs before it
			}
			begin, _ := t.begins(called)
			if !m.play(t, played, called, t.inputs[begin]) {
				return
			}
			played = called
			// Join the remaining inputs only if that is safe. If the workflow's code gets them all at once,
			// it may number its steps in another order.
			if rest := t.inputs[begin:]; !m.ops.lacksStep(rest) && !m.recorder.hasPassed() && !m.replay.forgetsLoss(rest) && !m.replay.resolvesStep(rest) {
				break
			}
		}
	}
	if !t.isQuiet(called) || t.isReset(called) || !isNew && !t.calls[last].held {
		if isNew {
			t.calls[last].at, t.calls[last].live = now, true
		}
		m.play(t, played, last+1, recorded{})
		return
	}
	begin, _ := t.begins(called)
	if !m.play(t, played, called, t.inputs[begin]) {
		return
	}
	m.replay.live.Store(true)
	m.left = t.inputs[begin:]
	for _, c := range t.calls[called:] {
		m.call.notes += c.notes
		m.call.wasUndecoded += c.undecoded
	}
}

// play replays the buffered calls of the workflow's code with indexes in [from, n), and reports whether the
// code accepts more inputs. If no input follows, the code may ask for new operations in the last call.
func (m *Machine) play(t *tape, from, n int, follows recorded) bool {
	for to := from; from < n; from = to {
		for to++; to < n && t.isReset(to); to++ {
		}
		next := follows
		if to < n {
			begin, _ := t.begins(to)
			next = t.inputs[begin]
		}
		if !m.playOne(t, from, to, next) {
			return false
		}
	}
	return true
}

// playOne replays one call of the workflow's code, and any resets that directly follow that call in the history.
func (m *Machine) playOne(t *tape, from, to int, next recorded) bool {
	if next.kind == "" {
		m.replay.live.Store(true)
	}
	_, asked := t.begins(from)
	m.replay.expected, m.replay.more = t.asked[asked:t.calls[to-1].asked], next
	skipped := m.calls.skipDropped()
	if m.code != nil {
		m.code.marks = marksOf(m.replay.expected)
		skipped += m.skipOptionalMarks()
	}
	for i := from; i < to; i++ {
		begin, _ := t.begins(i)
		if cut := t.inputs[begin]; i > from && m.outcome.end != nil && m.outcome.endAt != 0 && m.outcome.endAt < cut.revision {
			m.outcome.diverge(cut, run.KindCompleted, nil)
		}
		if m.outcome.halted() {
			break
		}
		c := &t.calls[i]
		m.call.at, m.call.live, m.call.notes = c.at, c.live, c.notes
		m.call.wasUndecoded = c.undecoded
		m.arrivals.ordered = c.ordered
		m.replay.played = t.inputs[c.inputs-1].revision
		if !c.live {
			m.call.replays = m.replay.played
		}
		m.giveAll(t.inputs[begin:c.inputs])
		m.callCode()
	}
	m.recorder.events += skipped
	m.inbox.compareTaken(next)
	if m.outcome.halt == nil && len(m.replay.expected) > 0 {
		m.outcome.diverge(m.replay.expected[0], "", nil)
	}
	if m.outcome.halt == nil && m.outcome.end != nil && next.kind != "" {
		m.outcome.diverge(next, run.KindCompleted, nil)
	}
	// Remove finished steps from m.steps.todo now and then, and at the end of the replay.
	if len(m.steps.todo) > 64+2*len(m.ops.open) || next.kind == "" {
		m.steps.todo = open(m.steps.todo)
	}
	return !m.outcome.halted()
}

func (m *Machine) giveAll(inputs []recorded) {
	for _, r := range inputs {
		m.give(input{kind: r.kind, time: r.time, data: r.data, at: r.revision})
	}
}

// callAt prepares a new call of the workflow's code at the given cluster time. The call first gets the
// inputs that are left over from the replay.
func (m *Machine) callAt(now time.Time) {
	m.call.at, m.call.live = now, true
	m.arrivals.ordered = m.rules.ordersInputs()
	m.giveAll(m.left)
	m.left = nil
}

// CallLeft calls the workflow's code with the inputs at the history's end that the replay has held back, if
// there are any.
func (m *Machine) CallLeft(now time.Time) {
	if len(m.left) > 0 {
		m.callAt(now)
		m.callCode()
	}
}

// PreviewEntries calls the workflow's code with the inputs that no worker has consumed yet, so that a query
// reflects them. It skips updates, because they may still be refused.
func (m *Machine) PreviewEntries(entries []run.Entry, now time.Time) {
	if m.run.Rules >= replayrules.AllInputs && !m.outcome.halted() {
		m.callAt(now)
	}
	for i := range entries {
		e := &entries[i]
		if e.Kind == run.KindUpdate || m.outcome.halted() {
			continue
		}
		m.give(input{kind: e.Kind, time: e.Time, data: e.Data})
		if m.run.Rules < replayrules.AllInputs {
			m.callCode()
		}
	}
	if m.call.open && !m.outcome.halted() {
		m.callCode()
	}
	m.call = call{}
}
