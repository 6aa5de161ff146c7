package workflows

import (
	"encoding/json"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
)

// call is a call of the code: inputs that it is given together.
type call struct {
	// at is the cluster's time; zero: the time is that of the last input.
	at     time.Time
	live   bool // the code was never called with these inputs, or came to nothing then
	open   bool // it has inputs
	given  bool // some of them are not late
	begins bool // with them the run begins, or a reset of it
	read   bool // the code asked for the time, and it is later than that of the inputs
	looked bool // the code asked for the time, or for signals,
	saw    bool // and for a step then
	late   []late
	// The inputs that are not recorded are machine.out[from:to].
	from, to int
	// recorded is how many of the inputs are in the history already, and notes how many events
	// of this call are.
	recorded, notes int
	// replays is the revision of its last input if it repeats a call of the history; else 0.
	replays event.Revision
	// undecoded counts the values that the code cannot decode, and wasUndecoded is the recorded count.
	undecoded, wasUndecoded int
}

// late is an input of which the code hears once it was called with the others.
type late struct {
	input
	record int // its place in machine.out; -1: it is recorded already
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
		// The code that the other inputs let run may set its handler.
		c.late = append(c.late, late{in, place})
		return
	case KindStepResolved:
		// The code may ask for the step only now: nothing is recorded of a call that asks for steps
		// alone.
		c.late = append(c.late, late{in, place})
		return
	case KindPermitGranted:
		// No worker has used it, so a loss among these inputs costs the step no attempt.
		c.late = append(c.late, late{in, place})
		return
	case KindWorkerLost:
		if c.begins {
			// The worker may have been lost in steps for which the code asks only now: nothing is
			// recorded of a call that asks for steps alone.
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
			kept = l.record // as if it had not come yet, nor any input behind it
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
		// By these very words the cluster defers the update: if the run continues as new, the next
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

// validate returns why an update is refused, nil if it is not.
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
	m.checkForeign()
	if m.co.stuck && m.halt == nil {
		m.stuck()
	}
}

// noteCall records the facts of a call that do not follow from its inputs, behind these.
// Where the call is held, the code is called again with these inputs and those that come next.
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
		// Steps begin at once if nothing is recorded. The next worker must come to the same steps, so
		// the call is recorded first if they may depend on the time or on signals.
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

// signals returns those that the code has not received, for the code.
func (m *machine) signals() []SignalReceived {
	m.call.looked = true
	return m.unread
}

// time returns the run's time. Of a call by rules 2 it is the cluster's, which is recorded
// because the code depends on it.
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
