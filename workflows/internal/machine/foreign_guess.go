package machine

import (
	"iter"
	"math"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// guesses speeds up the replay of a workflow in another language. It predicts from the history which messages the
// SDK will need, so that the worker can send them early.
//
// A second copy of the run's state, the shadow machine, builds these messages. It runs no workflow code. It learns
// of an operation only when the history shows that the operation has ended.
type guesses struct {
	real *foreignCode
	of   *foreignCode // builds the predicted messages; nil until the first prediction
	tape tape
	// This map has the timers, requests and event waits that are still open in the history read so far.
	open map[uint64]opKind
	// position is the journal position of the history's first event.
	//
	// A worker limits how many histories above aheadBytes it replays at a time. For such a history, the callback
	// (large) lets the next replay start. Otherwise it is nil.
	position event.Position
	large    func()

	planned   []foreignTurn // predicted messages that are not sent to the SDK yet
	sent      [][]byte      // predicted messages that were sent, and that the real replay has not reached yet
	sentBytes int
	right     int // number of predictions that were correct
	limit     int // number of predicted messages that may still be sent; negative means no limit
}

func newGuesses(real *foreignCode, limit int) *guesses { return &guesses{real: real, limit: limit} }

// readAhead yields the events of the history unchanged. It reads ahead of its caller, and predicts from
// these events which messages the replay will send to the SDK.
func (g *guesses) readAhead(history iter.Seq2[event.Recorded, error]) iter.Seq2[event.Recorded, error] {
	return func(yield func(event.Recorded, error) bool) {
		var queue []event.Recorded
		queued, read := 0, 0
		for e, err := range history {
			if err != nil {
				yield(e, err)
				return
			}
			read += len(e.Data)
			if read > aheadBytes && g.large == nil {
				g.large = g.real.copy.Replaying()
			}
			g.read(&e)
			for queue, queued = append(queue, e), queued+len(e.Data); len(queue) > aheadEvents || queued > aheadBytes; {
				first := queue[0]
				queue[0], queue, queued = event.Recorded{}, queue[1:], queued-len(first.Data)
				if !yield(first, nil) {
					return
				}
			}
		}
		g.guess(len(g.tape.calls) - 1) // skip the last group of inputs, which may be new to the workflow's code
		for _, e := range queue {
			if !yield(e, nil) {
				return
			}
		}
	}
}

// end lets another large replay start, if this replay has counted toward the worker's limit on large replays.
func (g *guesses) end() {
	if g.large != nil {
		g.large()
	}
}

// read adds the next history event to the buffer from which messages to the SDK are predicted. It groups
// events as playHistory does.
func (g *guesses) read(e *event.Recorded) {
	kind, ok := strings.CutPrefix(e.Type, run.HistoryPrefix)
	if !ok || g.limit == 0 {
		return
	}
	m := g.real.m
	if kind == run.KindStarted && g.position == 0 {
		g.position = e.Position
		if m.run.ID == "" {
			m.run.ID = strings.TrimPrefix(e.Stream, run.HistoryStream(""))
		}
	}
	t, r := &g.tape, recorded{kind: kind, data: e.Data, time: e.Time, revision: e.Revision}
	switch classOf(kind) {
	case classAsked:
		t.ask(r)
	case classCall:
		_ = t.join(r) // the real replay reports the error
	case classInput:
		if t.isFull(kind) {
			g.guess(len(t.calls))
			t.clear()
		}
		t.shorten(tapeBytes/2, func(calls int, _ recorded) bool { g.guess(calls); return true })
		t.input(r)
	}
}

// guess predicts the messages that the SDK will need for the given number of input groups, from the start of the
// buffer.
func (g *guesses) guess(calls int) {
	if calls <= 0 || g.limit == 0 {
		return
	}
	if g.of == nil {
		real := g.real.m
		shadow := &Machine{def: real.def, run: real.run, co: newCoroutines(0), position: g.position}
		shadow.code = newForeignCode(shadow, nil)
		shadow.wire()
		shadow.ops.last, shadow.rules.inferred = math.MaxUint64, real.rules.inferred
		g.of, g.open = shadow.code, map[uint64]opKind{}
		g.of.guesses, g.of.trace = g, g.real.trace.anew()
	}
	m, t := g.of.m, &g.tape
	for i := 0; i < calls && m.outcome.halt == nil; i++ {
		input, asked := t.begins(i)
		call := &t.calls[i]
		records := t.asked[asked:call.asked]
		m.call.at, m.call.notes, g.of.marks = call.at, call.notes, marksOf(records)
		m.arrivals.ordered = call.ordered
		for _, r := range t.inputs[input:call.inputs] {
			m.give(g.prepare(r, records))
		}
		m.clock.time()
		m.recorder.events += len(records)
		m.callCode()
		m.inbox.unread, m.handlers.openUpdates, m.steps.todo, g.of.shown = nil, nil, nil, 0
		for _, r := range records {
			g.note(r)
		}
	}
}

// prepare converts a history event to an input from which a message to the SDK can be predicted. It also opens the
// operation that the input ends. The second argument has the operations that the workflow's code asked for after
// this input.
//
// If the code would not see the event, prepare returns an input that has no effect.
func (g *guesses) prepare(r recorded, records []recorded) input {
	in := input{kind: r.kind, time: r.time, data: r.data, at: r.revision}
	silent, undone := input{kind: run.KindRetryRequested, time: r.time}, g.real.m.replay.undone[r.revision] != 0
	if undone {
		return silent
	}
	switch r.kind {
	case run.KindStarted, run.KindSignal, run.KindUpdate, run.KindCancelRequested:
		return in
	case run.KindStepCompleted, run.KindStepFailed, run.KindStepResolved:
		var step run.StepRecord
		if jsonvalue.Decode(r.data, &step) != nil || step.RetryIn != "" || step.Blocks || step.Seq == 0 {
			return silent
		}
		if r.kind != run.KindStepResolved {
			in.step = &step
		}
		g.expect(opStep, step.Seq, step.Name)
		return in
	case run.KindWorkerLost:
		return in // a lost worker ends the steps that run at most once
	case run.KindPermitRefused:
		g.expect(opStep, identityOf(r.data).Seq, "").state = opPermit
		return in
	case run.KindSendCompleted, run.KindSendFailed: // guesses.note has already opened the operation
		return in
	case run.KindChildCompleted, run.KindChildFailed:
		g.expect(opChild, identityOf(r.data).Seq, "")
		return in
	case run.KindTimerFired, run.KindEvent, run.KindResponse, run.KindRequestExpired:
		seq := identityOf(r.data).Seq
		kind, open := g.open[seq]
		again := func(r recorded) bool { return r.kind == run.KindTimerSet && identityOf(r.data).Seq == seq }
		if open && (kind != opRequest || r.kind != run.KindTimerFired && !slices.ContainsFunc(records, again)) {
			delete(g.open, seq)
			g.expect(kind, seq, "")
			return in
		}
	}
	return silent
}

// When the worker predicts a replay's messages to the SDK, it does not know the definitions of steps and requests.
// It uses these placeholders instead, which are never retried.
var (
	shadowStep    = &stepCall{Step: &Step{Options: StepOptions{Retry: Retry{Attempts: 1}}}}
	shadowRequest = &requestCall{options: RequestOptions{Retry: Retry{Attempts: 1}}}
)

func (g *guesses) expect(kind opKind, seq uint64, name string) *Op {
	m := g.of.m
	o := &Op{m: m, scope: &g.of.scope, kind: kind, seq: seq, name: name, attempt: 1, step: shadowStep, request: shadowRequest}
	o.then = func() { g.of.news = append(g.of.news, newsOf(o)) }
	m.ops.open[seq] = o
	return o
}

// note tracks which operations a history record starts or ends.
func (g *guesses) note(r recorded) {
	id := identityOf(r.data)
	switch _, open := g.open[id.Seq]; r.kind {
	case run.KindStepStarted:
		g.expect(opStep, id.Seq, id.Name)
	case run.KindRunStarted, run.KindSignalSent, run.KindEventDelayed:
		g.expect(opSend, id.Seq, "").opened = asked{kind: r.kind, data: r.data}
	case run.KindTimerSet:
		if !open { // for an open request, this timer is only the backoff before a retry
			g.open[id.Seq] = opTimer
		}
	case run.KindRequestSent:
		g.open[id.Seq] = opRequest
	case run.KindEventAwaited:
		g.open[id.Seq] = opEvent
	case run.KindTimerCanceled, run.KindRequestDropped, run.KindEventDropped:
		delete(g.open, id.Seq)
	}
}

// add queues a predicted message for the SDK.
func (g *guesses) add(t foreignTurn) { g.planned = append(g.planned, t) }

// send sends more predicted messages to the SDK. It does so only when the outstanding messages use at most half of
// both limits, aheadEvents and aheadBytes.
func (g *guesses) send() {
	if len(g.sent) > aheadEvents/2 || g.sentBytes > aheadBytes/2 {
		return
	}
	for len(g.planned) > 0 && g.limit != 0 && len(g.sent) < aheadEvents && g.sentBytes < aheadBytes {
		body := run.MustMarshal(&g.planned[0])
		g.planned[0], g.planned = foreignTurn{}, g.planned[1:]
		g.sent, g.sentBytes = append(g.sent, body), g.sentBytes+len(body)
		g.limit--
		g.real.copy.Send("turn", body)
	}
	if g.limit == 0 {
		g.planned = nil
	}
}
