package machine

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/replayrules"
	"github.com/edri-io/edri/internal/format/run"
)

// call is the state of one call of the workflow's code. In a call, the code gets a group of inputs and runs until
// it waits again.
type call struct {
	// This is the cluster's time when the workflow's code is called. Zero means that the code sees the time of its
	// last input.
	at     time.Time
	live   bool // the inputs are new, or the workflow's code produced nothing from them before
	open   bool // the call has at least one input
	given  bool // at least one input was applied at once, instead of being postponed
	begins bool // this group of inputs includes the run's start or a reset
	read   bool // the workflow's code read the time, and that time was later than the time of its inputs
	looked bool // the code read the time or checked for signals
	saw    bool // the code asked for a step after it had read the time or checked for signals
	late   []late
	// The inputs that are not in the history yet have their records in recorder.out[from:to].
	from, to int
	// These fields count the history events that already exist for this call of the workflow's code: its inputs
	// (recorded), and the KindCalled events that describe the call (notes).
	recorded, notes int
	// In a replay, this is the revision of the last input that the workflow's code gets in this call. It is 0 if
	// the call is new.
	replays event.Revision
	// undecoded counts the values that the workflow's code cannot decode. wasUndecoded is the count that
	// the history records for the same inputs.
	undecoded, wasUndecoded int
}

// late is a postponed input. The workflow's code gets it only after it has run with the other inputs that
// arrived together.
type late struct {
	input
	record int // index of the input's record in recorder.out, or -1 if it is in the history
}

// feed calls the workflow's code with one input.
func (m *Machine) feed(in input) {
	m.give(in)
	m.callCode()
}

// give adds an input, such as a signal or a step's result, to the inputs that the workflow's code gets when
// it next runs.
func (m *Machine) give(in input) {
	if in.time.After(m.clock.now) {
		m.clock.now = in.time
	}
	c, place := &m.call, -1
	if !c.open {
		c.open, c.from, c.to = true, len(m.recorder.out), len(m.recorder.out)
	}
	if in.record == nil {
		c.recorded++
	} else {
		place = c.to
		m.recorder.out = slices.Insert(m.recorder.out, c.to, *in.record) // before the records that the inputs cause
		c.to++
		m.recorder.fed = c.to
		if in.record.Reject != nil {
			return
		}
	}
	kind := in.kind
	if m.calls.belongsToDropped(in) {
		kind = "" // never postponed, because the new call with that number must not get it
	}
	switch kind {
	case run.KindUpdate:
		// Apply the update last, because the other inputs may make the workflow's code register its handler.
		c.late = append(c.late, late{in, place})
		return
	case run.KindStepResolved:
		// An operator has set a step's result. Apply that result last, because the workflow's code may first have
		// to ask for the step again. Asking for a step leaves no record in the history.
		c.late = append(c.late, late{in, place})
		return
	case run.KindPermitGranted:
		// A queue permits the step to start. Apply that permit last. No worker has used it yet, so the step must
		// not lose an attempt if another of these inputs reports a lost worker.
		c.late = append(c.late, late{in, place})
		return
	case run.KindWorkerLost:
		if c.begins {
			// Apply the news of the lost worker last, because the workflow's code must first ask again for
			// the steps that the lost worker ran. Asking for a step leaves no record in the history.
			c.late = append(c.late, late{in, place})
			return
		}
	case run.KindStarted, run.KindReset:
		c.begins = true
	}
	m.arrive(in)
	c.given = true
	m.recorder.events++
	m.arrivals.giving = true
	m.apply(in)
	m.arrivals.giving = false
}

// callCode runs the workflow's code with the inputs that Machine.give has collected.
func (m *Machine) callCode() {
	kept := m.call.to // the inputs are recorded even if the workflow's code cannot continue
	ending := m.oversize.ending()
	if m.call.given {
		m.turn()
	}
	for m.code == nil && !m.outcome.halted() && m.arrivals.next() {
		m.turn()
	}
	m.calls.endIfReleased()
	for _, l := range m.call.late {
		if !m.giveLate(l) && l.record >= 0 {
			kept = l.record // leave this input and all later inputs unconsumed
			break
		}
	}
	if m.call.replays == 0 {
		m.compareInputs()
	}
	m.unwinding.endUnwinding()
	m.haltIfOversized(ending)
	m.noteCall(kept, m.outcome.halt != nil)
	if m.co.stuck {
		return // the stuck code may still read m.call, so do not clear it; the code is not called again
	}
	m.arrivals.endCall()
	m.call = call{}
	if m.code != nil {
		m.code.events = m.recorder.events
	}
}

// giveLate calls the workflow's code with an input that Machine.give has postponed. It reports false for an
// update that was not validated, because the code cannot continue.
func (m *Machine) giveLate(l late) bool {
	isNew := l.kind == run.KindUpdate && l.record >= 0
	switch {
	case l.kind == run.KindPermitGranted && l.record >= 0 && m.clock.isStale(l.input):
		m.recorder.out[l.record].Reject = &run.Error{Type: run.ErrorTimeout, Message: "the permit is too old"}
		return true
	case m.outcome.halt != nil:
		return !isNew
	case isNew && m.handlers.defersUpdates():
		// The cluster recognizes this exact message, and defers the update. If the run continues as new, the next
		// run gets it.
		m.recorder.out[l.record].Reject = &run.Error{Type: run.ErrorUnhandled, Message: "the run ended before it had an answer"}
		return true
	case isNew:
		rejected := m.handlers.validate(l.data)
		if m.outcome.halt != nil {
			return false
		}
		m.recorder.out[l.record].Reject = rejected
		if rejected != nil {
			return true
		}
	}
	m.recorder.events++
	if m.outcome.end == nil {
		m.apply(l.input)
		m.turn()
	}
	return true
}

// validate returns the reason why an update is refused, or nil if it is accepted.
func (h *handlers) validate(data []byte) *run.Error {
	var u run.UpdateReceived
	if err := json.Unmarshal(data, &u); err != nil {
		return &run.Error{Type: run.ErrorInvalid, Message: err.Error()}
	}
	return h.reject(u)
}

// turn lets the workflow's code run until it waits.
func (m *Machine) turn() {
	if m.code != nil {
		m.code.run()
		return
	}
	if m.outcome.halt == nil {
		m.branches.runCoroutines()
	}
	m.checkStrayGoroutine()
	if m.co.stuck && m.outcome.halt == nil {
		m.outcome.stuck()
	}
}

// noteCall adds a KindCalled record after the inputs, if a replay needs more than these inputs to repeat the call
// of the workflow's code. The flag (held) says that the code will get these inputs together with the next inputs.
func (m *Machine) noteCall(inputs int, held bool) {
	c := &m.call
	if c.live {
		n := c.recorded
		for i := range m.recorder.out[c.from:inputs] {
			if m.recorder.out[c.from+i].Reject == nil {
				n++
			}
		}
		c.recorded = n
		note := run.CallRecord{Held: held}
		if n > 1 {
			note.Inputs = n
		}
		if c.read && !held {
			note.Time = c.at
		}
		if !held {
			note.Undecoded = c.undecoded
			note.Ordered = m.arrivals.last > m.arrivals.first
		}
		// If this worker crashes, the next worker must ask for the same steps. But steps start at once if there is
		// nothing to commit. So force a commit with a KindCalled record if the steps may depend on the time or on
		// signals.
		forced := len(m.recorder.out) == 0 && (c.saw || m.waitsAtOnce())
		if note != (run.CallRecord{}) || forced || !held && m.inbox.needsEventForTaken(m.recorder.out[c.from:inputs]) {
			record := run.Record{Kind: run.KindCalled, Time: m.clock.stamp(), Data: run.MustMarshal(note)}
			m.recorder.out = slices.Insert(m.recorder.out, inputs, record)
			inputs++
			m.recorder.fed = max(m.recorder.fed, inputs)
			c.notes++
		}
		if !held {
			m.inbox.recordTaken(m.recorder.out[c.from:inputs])
		}
	}
	if m.outcome.halt != nil {
		m.outcome.halt.kept = inputs
	}
	if !held {
		m.recorder.events += c.notes
	}
}

// waitsAtOnce reports whether the code of a run with replayrules.Defaults07 waits right after its start or a reset. The
// history must show that the code has come so far; see recorder.hasPassed.
func (m *Machine) waitsAtOnce() bool {
	return m.call.begins && m.steps.underway == 0 && m.rules.version() >= replayrules.Defaults07
}

// holdCall records the inputs so far without running the workflow's code. The code gets them later,
// together with further inputs.
func (m *Machine) holdCall() {
	m.noteCall(m.call.to, true)
	m.call.from, m.call.to = 0, 0 // all these records are in the next commit
}

// signals returns the unreceived signals, and notes that the workflow's code has checked for them.
func (box *inbox) signals() []run.SignalReceived {
	box.call.looked = true
	if box.settling.returned {
		return nil
	}
	return box.unread
}
