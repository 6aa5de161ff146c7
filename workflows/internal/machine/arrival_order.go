package machine

import "github.com/edri-io/edri/internal/format/run"

// arrivals keeps timers in order with other inputs, when the workflow's code gets several inputs in one
// call. Without this order, a signal that came after its timeout would win if no worker ran in between.
//
// Timers divide a call's inputs into phases. All inputs are applied at once, so code that checks for signals
// without waiting finds them all. But waiting code is woken one phase at a time.
//
//	input   signal  event │ timer │ signal  result │ timer
//	phase         0       │   1   │       2        │   3
//
// Code in another language already gets its results in order. It only needs to learn which timer fired before
// each signal.
type arrivals struct {
	ordered bool // timers divide the current inputs into phases; see CallRecord.Ordered
	giving  bool // true while an input, such as a signal, is being applied to the run's state
	// Timers that fire divide the inputs into numbered phases. These fields are the phase of the latest input
	// (last), and the latest phase that may wake waiting code (reached). Neither is reset when the workflow's code
	// is called again.
	last, reached int
	first         int    // the first phase of the current group of inputs
	resolved      int    // the last phase in which an operation has ended
	timer         uint64 // number of the last timer that fired among the current inputs, or 0
	afterTimer    bool   // the latest input was a timer
	// An unread signal must not wake the workflow's code before the code has seen all earlier timers. This list has
	// one element for each signal that is held back for that reason. These signals are at the end of
	// inbox.unread.
	late []lateSignal
}

type lateSignal struct {
	phase int
	timer uint64
}

// arrive gives the next input its phase, which is its place in the order of waking the workflow's code.
// Each fired timer has a phase of its own.
func (m *Machine) arrive(in input) {
	a := &m.arrivals
	if !a.ordered {
		return
	}
	isTimer := false
	if in.kind == run.KindTimerFired {
		if o := m.ops.open[identityOf(in.data).Seq]; o != nil && o.kind == opTimer {
			isTimer = true
			a.timer = o.seq
		}
	}
	if a.afterTimer || isTimer && m.call.given {
		a.last++
	}
	a.afterTimer = isTimer
	if in.kind == run.KindSignal && a.timer != 0 {
		a.late = append(a.late, lateSignal{a.last, a.timer})
	}
}

// phase returns the number of the current phase. Timers divide a run's inputs into phases, which wake the
// workflow's code one after the other.
func (a *arrivals) phase() int {
	if a.giving {
		return a.last
	}
	return a.reached
}

func (a *arrivals) allReached() bool { return a.reached == a.last }

// next lets the next phase (a timer, or the inputs between two timers) wake the workflow's code. It reports
// false if no phase is left.
func (a *arrivals) next() bool {
	if a.allReached() {
		return false
	}
	a.reached++
	for len(a.late) > 0 && a.late[0].phase <= a.reached {
		a.late = a.late[1:]
	}
	return true
}

func (a *arrivals) endCall() { *a = arrivals{first: a.last, last: a.last, reached: a.last} }

// timely returns how many unread signals may wake waiting code now. The other signals must wait until the
// workflow's code has seen an earlier timer.
func (box *inbox) timely() int {
	if box.settling.returned {
		return 0
	}
	return len(box.unread) - len(box.arrivals.late)
}

// isReady reports whether the operation is done, and may wake waiting code now. Results wake the workflow's
// code in order with timers; see arrivals.
func (o *Op) isReady() bool { return o.done && o.phase <= o.m.arrivals.reached }

// isOver reports whether the Context is canceled, and the cancel may wake waiting code now. A cancel wakes
// the workflow's code in order with timers; see arrivals.
func (s *scope) isOver() bool { return s.err != nil && s.phase <= s.m.arrivals.reached }

// foreignSignal is a signal in the form in which it is sent to an SDK for another language.
type foreignSignal struct {
	run.SignalReceived
	// After tells the SDK the order of signals and timers within one message. It is the number of the last timer
	// that fired before the signal arrived, or 0 if the message has no such timer.
	After uint64 `json:"after,omitempty"`
}

// takeSignals returns the unread signals that have not been sent to the SDK yet.
func (c *foreignCode) takeSignals() (signals []foreignSignal) {
	m := c.m
	for i := c.shown; i < len(m.inbox.unread); i++ {
		s := foreignSignal{SignalReceived: m.inbox.unread[i]}
		if i >= m.inbox.timely() {
			s.After = m.arrivals.late[i-m.inbox.timely()].timer
		}
		signals = append(signals, s)
	}
	m.arrivals.late = nil
	return signals
}
