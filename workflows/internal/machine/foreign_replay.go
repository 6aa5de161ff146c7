package machine

import (
	"bytes"
	"errors"
	"iter"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

// A replay of a workflow in another language would cost one round trip for each turn, which is a message with
// inputs for the SDK. So the worker predicts the turns from the history (foreign_guess.go), and sends them early.
//
// The real replay still builds each turn itself. If a turn differs from its prediction, the replay restarts with a
// new execution of the code, and sends only the correct turns early. So predictions affect only speed.

const (
	// aheadEvents and aheadBytes limit how far the history is read ahead of the replay. They also limit the
	// predicted messages that are sent to the SDK and not answered yet.
	aheadEvents = 4096
	aheadBytes  = 2 << 20
	// tapeBytes limits a replay's buffer of history events. At this size, the worker replays the first half of the
	// buffer to free memory.
	//
	// Inputs that the workflow's code got together are never split by this, because such a group is far smaller
	// than half of the buffer.
	tapeBytes = 32 << 20
)

var errWrongGuess = errors.New("a turn differs from its guess")

// replay implements Replay for a workflow in another language. It may have to start again, and
// then replaces all state in c.m, including c.m.code.
func (c *foreignCode) replay(history iter.Seq2[event.Recorded, error], now time.Time) error {
	m := c.m
	var diverged *Fault
	for limit := -1; ; {
		g := newGuesses(c, limit)
		c.guesses = g
		err := m.replayHistory(g.readAhead(history), now)
		g.end()
		c.guesses = nil
		var t *trace
		switch {
		case err != nil:
			return err
		case m.outcome.halt != nil && m.outcome.halt.err == errWrongGuess, m.outcome.halt == nil && len(g.sent) > 0:
			t = c.trace.anew()
			if limit < 0 {
				limit = g.right
			} else {
				limit = 0 // the code is not deterministic, so stop predicting
			}
		case diverged != nil:
			m.outcome.halt = c.trace.explain(m.outcome.halt, diverged)
			return nil
		case m.outcome.halt != nil && m.outcome.halt.reason == reasonDivergence:
			diverged, t, limit = m.outcome.halt, new(trace), g.right
		default:
			return nil
		}
		c = c.restart()
		c.trace = t
	}
}

// restart discards the state that the replay has built, and starts a new execution of the workflow's code in the SDK.
func (c *foreignCode) restart() *foreignCode {
	m := c.m
	c.copy.Drop()
	inputs := callInputs{strict: m.calls.inputs.strict, protection: m.calls.inputs.protection}
	answers := newAnswers(m.calls.answers.bySeq)
	undone, inferred := m.replay.undone, m.rules.inferred
	*m = Machine{def: m.def, run: m.run, logger: m.logger, co: newCoroutines(0)}
	m.code = newForeignCode(m, m.def.Worker.Open())
	m.wire()
	m.replay.undone, m.rules.inferred = undone, inferred
	m.calls.inputs, m.calls.answers = inputs, answers
	return m.code
}

// wentAhead reports whether this message was already sent to the SDK as a prediction. It stops the replay
// if the prediction was wrong.
func (c *foreignCode) wentAhead(body []byte) bool {
	g := c.guesses
	if g == nil {
		return false
	}
	g.send()
	if len(g.sent) == 0 {
		g.limit = 0 // the predictions are too late or used up, so send no more
		return false
	}
	if !bytes.Equal(body, g.sent[0]) {
		c.m.outcome.fail(&Fault{err: errWrongGuess})
		return false
	}
	g.sentBytes -= len(body)
	g.sent[0], g.sent = nil, g.sent[1:]
	g.right++
	return true
}

// trace records which source line of the user's code made each command. A nil trace records nothing.
type trace struct {
	current, last string // source lines of the current and of the previous command
	ops           map[uint64]string
}

func (t *trace) anew() *trace {
	if t == nil {
		return nil
	}
	return new(trace)
}

func (t *trace) begin(at string) {
	if t != nil {
		t.current = errortext.Cut(at, event.MaxNameBytes)
	}
}

func (t *trace) opened(seq uint64) {
	if t == nil || len(t.ops) >= maxAskedEvents {
		return
	}
	if t.ops == nil {
		t.ops = map[uint64]string{}
	}
	t.ops[seq] = t.current
}

func (t *trace) done() {
	if t != nil && t.current != "" {
		t.last, t.current = t.current, ""
	}
}

// explain adds a source line to the error about a difference between the workflow's code and its history. It takes
// the errors of two replays, of which only the later replay (again) has traced source lines.
//
// If the later replay has found no difference, the code is not deterministic. explain then returns the earlier
// replay's error.
func (t *trace) explain(again, first *Fault) *Fault {
	if again == nil || again.reason != reasonDivergence {
		return first
	}
	d := again.details.(*run.Divergence)
	switch at := t.ops[d.Seq]; {
	case t.current != "":
		d.Asked += " at " + t.current
	case at != "" && d.Asked != describe("", nil):
		d.Asked += " at " + at
	case t.last != "":
		d.Asked += " after " + t.last
	}
	return again
}

// shorten replays and removes the first half of the buffered events, if the buffer has reached the given
// size. Both shorten and the play callback report whether the replay can continue.
func (t *tape) shorten(most int, play func(calls int, next recorded) bool) bool {
	if t.bytes < most {
		return true
	}
	n, played := 0, 0
	for n < len(t.calls)-1 && (played < t.bytes/2 || t.isReset(n)) {
		begin, _ := t.begins(n)
		for _, r := range t.inputs[begin:t.calls[n].inputs] {
			played += len(r.data)
		}
		n++
	}
	if n == 0 || t.isReset(n) {
		return true
	}
	inputs, asked := t.begins(n)
	if !play(n, t.inputs[inputs]) {
		return false
	}
	clear(t.inputs[:inputs])
	t.inputs, t.asked, t.calls, t.bytes = t.inputs[inputs:], t.asked[asked:], t.calls[n:], t.bytes-played
	for i := range t.calls {
		t.calls[i].inputs -= inputs
		t.calls[i].asked -= asked
	}
	return true
}

// isOptional reports whether an SDK may skip the recorded version of a named change (see Version) in a
// replay.
func isOptional(change string) bool {
	return change == replayrules.ValuesMark || change == replayrules.InputsMark
}

// skipOptionalMarks removes the version records that an SDK may skip (see isOptional) from the records that
// the replay expects. It returns how many it removed.
func (m *Machine) skipOptionalMarks() int {
	if len(m.code.marks) == 0 {
		return 0
	}
	all := m.replay.expected
	m.replay.expected = slices.DeleteFunc(slices.Clone(all), func(r recorded) bool {
		return r.kind == run.KindVersionMarked && isOptional(identityOf(r.data).Change)
	})
	return len(all) - len(m.replay.expected)
}
