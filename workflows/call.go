package workflows

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
)

// call is the state of one call of the workflow's code. In a call, the code gets a group of inputs and runs until
// it waits again.
type call struct {
	// at is the cluster's time of the call. If it is zero, the call uses the time of its last input.
	at     time.Time
	live   bool // the call is new, or an earlier call with these inputs produced nothing
	open   bool // the call has at least one input
	given  bool // at least one input was applied, and not put into late
	begins bool // the inputs include the run's start or a reset
	read   bool // the code read the time, and got a later time than the inputs have
	looked bool // the code read the time or checked for signals
	saw    bool // the code asked for a step after looked was set
	late   []late
	// The inputs that are not recorded are machine.out[from:to].
	from, to int
	// recorded counts the call's inputs that are in the history already. notes counts the call's KindCalled events.
	recorded, notes int
	// replays is the revision of the call's last input if the call is replayed from the history. It is 0 for a
	// new call.
	replays event.Revision
	// undecoded counts the values that the code cannot decode, and wasUndecoded is the recorded count.
	undecoded, wasUndecoded int
}

// late is an input that the code gets only after it has run with the other inputs of the call.
type late struct {
	input
	record int // index of the input's record in machine.out, or -1 if it is in the history
}

// feed calls the code with one input.
func (m *machine) feed(in input) {
	m.give(in)
	m.callCode()
}

// give adds an input to the next call.
func (m *machine) give(in input) {
	if in.time.After(m.now) {
		m.now = in.time
	}
	c, place := &m.call, -1
	if !c.open {
		c.open, c.from, c.to = true, len(m.out), len(m.out)
	}
	if in.record == nil {
		c.recorded++
	} else {
		place = c.to
		m.out = slices.Insert(m.out, c.to, *in.record) // before the records that the inputs cause
		c.to++
		m.fed = c.to
	}
	switch in.kind {
	case KindUpdate:
		// Apply the update last, because the other inputs may make the code register its handler.
		c.late = append(c.late, late{in, place})
		return
	case KindStepResolved:
		// Apply the result last, because the code may first have to ask for the step again. An earlier call that
		// only asked for steps has left no record.
		c.late = append(c.late, late{in, place})
		return
	case KindPermitGranted:
		// Apply the permit last. No worker has used it yet, so a lost worker among these inputs must not cost the
		// step an attempt.
		c.late = append(c.late, late{in, place})
		return
	case KindWorkerLost:
		if c.begins {
			// Apply the loss last, because the code must first ask again for the steps that the lost worker ran.
			// An earlier call that only asked for steps has left no record.
			c.late = append(c.late, late{in, place})
			return
		}
	case KindStarted, KindReset:
		c.begins = true
	}
	m.arrive(in)
	c.given = true
	m.events++
	m.arrivals.giving = true
	m.apply(in)
	m.arrivals.giving = false
}

// callCode calls the code with the inputs that were given.
func (m *machine) callCode() {
	kept := m.call.to // if the machine halts, the inputs are recorded nevertheless
	ending := m.ending()
	if m.call.given {
		m.turn()
	}
	for m.code == nil && !m.halted() && m.arrivals.next() {
		m.turn()
	}
	for _, l := range m.call.late {
		if !m.giveLate(l) && l.record >= 0 {
			kept = l.record // leave this input and all later inputs unconsumed
			break
		}
	}
	if m.call.replays == 0 {
		m.compareInputs()
	}
	m.haltIfOversized(ending)
	m.noteCall(kept, m.halt != nil)
	if m.co.stuck {
		return // the code still runs and may read the call, and no other call follows
	}
	m.arrivals.endCall()
	m.call = call{}
	if m.code != nil {
		m.code.events = m.events
	}
}

// giveLate calls the code with a late input. It reports false for an update that was not
// validated, because the machine has halted.
func (m *machine) giveLate(l late) bool {
	isNew := l.kind == KindUpdate && l.record >= 0
	switch {
	case m.halt != nil:
		return !isNew
	case l.kind == KindPermitGranted && l.record >= 0 && m.isStale(l.input):
		m.out[l.record].Reject = &Error{Type: ErrorTimeout, Message: "the permit is too old"}
		return true
	case isNew && (m.end != nil || m.drainsUpdates):
		// The cluster recognizes this exact message, and defers the update. If the run continues as new, the next
		// run gets it.
		m.out[l.record].Reject = &Error{Type: ErrorUnhandled, Message: "the run ended before it had an answer"}
		return true
	case isNew:
		rejected := m.validate(l.data)
		if m.halt != nil {
			return false
		}
		m.out[l.record].Reject = rejected
		if rejected != nil {
			return true
		}
	}
	m.events++
	if m.end == nil {
		m.apply(l.input)
		m.turn()
	}
	return true
}

// validate returns the reason why an update is refused, or nil if it is accepted.
func (m *machine) validate(data []byte) *Error {
	var u UpdateReceived
	if err := json.Unmarshal(data, &u); err != nil {
		return &Error{Type: ErrorInvalid, Message: err.Error()}
	}
	return m.reject(u)
}

// turn lets the code run until it waits.
func (m *machine) turn() {
	if m.code != nil {
		m.code.run()
		return
	}
	if m.halt == nil {
		m.runCoroutines()
	}
	m.checkStrayGoroutine()
	if m.co.stuck && m.halt == nil {
		m.stuck()
	}
}

// noteCall inserts a KindCalled record after the call's inputs, if a replay needs more than these inputs to
// repeat the call. held means that the code will be called with these inputs and the next inputs together.
func (m *machine) noteCall(inputs int, held bool) {
	c := &m.call
	if c.live {
		n := c.recorded
		for i := range m.out[c.from:inputs] {
			if m.out[c.from+i].Reject == nil {
				n++
			}
		}
		c.recorded = n
		note := CallRecord{Held: held}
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
		// If there is nothing to commit, steps start at once. But the next worker must ask for the same steps. So
		// record the call first if the steps may depend on the time or on signals.
		if note != (CallRecord{}) || c.saw && len(m.out) == 0 {
			record := Record{Kind: KindCalled, Time: m.stamp(), Data: mustMarshal(note)}
			m.out = slices.Insert(m.out, inputs, record)
			inputs++
			m.fed = max(m.fed, inputs)
			c.notes++
		}
	}
	if m.halt != nil {
		m.halt.kept = inputs
	}
	if !held {
		m.events += c.notes
	}
}

// holdCall records the inputs that were given, and leaves the call open for more.
func (m *machine) holdCall() {
	m.noteCall(m.call.to, true)
	m.call.from, m.call.to = 0, 0 // all these records are in the next advance
}

// signals returns the unreceived signals, and notes that the code has checked for them.
func (m *machine) signals() []SignalReceived {
	m.call.looked = true
	return m.unread
}

// time returns the run's time. Under replayrules.AllInputs this is the cluster's time of the call. It must then
// be recorded, because the code depends on it.
func (m *machine) time() time.Time {
	c := &m.call
	c.looked = true
	m.readClock = m.readClock || c.live
	if c.at.After(m.now) {
		m.now, c.read = c.at, true
	}
	return m.now
}

// stamp returns the time of a record that the code asks for.
func (m *machine) stamp() time.Time {
	if m.call.at.After(m.now) {
		return m.call.at
	}
	return m.now
}
