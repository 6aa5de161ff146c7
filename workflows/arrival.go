package workflows

import "github.com/edri-io/edri/internal/format/replayrules"

// arrivals keeps the order between the timers of a call and its other inputs. Without it, a signal that came
// after its timeout would win if no worker ran in between.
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
	ordered bool // the call has phases, see CallRecord.Ordered
	giving  bool // an input is being applied
	// last is the phase of the latest input. reached is the latest phase whose inputs may wake waiting code.
	// Neither is reset between calls.
	last, reached int
	first         int    // the call's first phase
	resolved      int    // the last phase in which an op has ended
	timer         uint64 // number of the last timer that fired in this call, or 0
	afterTimer    bool   // the latest input was a timer
	// late has an element for each unread signal whose phase is not reached yet. These signals are at the end of
	// machine.unread.
	late []lateSignal
}

type lateSignal struct {
	phase int
	timer uint64
}

// ordersInputs reports whether new calls have phases.
func (m *machine) ordersInputs() bool {
	return m.run.Rules >= replayrules.TimersInOrder && !m.def.olderSDK
}

// arrive gives the next input its phase.
func (m *machine) arrive(in input) {
	a := &m.arrivals
	if !a.ordered {
		return
	}
	isTimer := false
	if in.kind == KindTimerFired {
		if o := m.ops[identityOf(in.data).Seq]; o != nil && o.kind == opTimer {
			isTimer = true
			a.timer = o.seq
		}
	}
	if a.afterTimer || isTimer && m.call.given {
		a.last++
	}
	a.afterTimer = isTimer
	if in.kind == KindSignal && a.timer != 0 {
		a.late = append(a.late, lateSignal{a.last, a.timer})
	}
}

// phase returns the phase of something that happens now.
func (a *arrivals) phase() int {
	if a.giving {
		return a.last
	}
	return a.reached
}

func (a *arrivals) allReached() bool { return a.reached == a.last }

// next moves on to the next phase, and reports whether there was one.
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

// timely returns the number of unread signals whose phase is reached, so that they can wake waiting code.
func (m *machine) timely() int { return len(m.unread) - len(m.arrivals.late) }

// isReady reports whether the op is done and its phase is reached, so that it can wake waiting code.
func (o *op) isReady() bool { return o.done && o.phase <= o.m.arrivals.reached }

// isOver reports whether the scope is canceled and the cancel's phase is reached, so that it can wake waiting code.
func (s *scope) isOver() bool { return s.err != nil && s.phase <= s.m.arrivals.reached }

// foreignSignal is a signal in a turn message to an SDK.
type foreignSignal struct {
	SignalReceived
	// After is the number of the last timer in this turn that fired before the signal arrived.
	After uint64 `json:"after,omitempty"`
}

// takeSignals returns the unread signals that have not been sent to the SDK yet.
func (c *foreignCode) takeSignals() (signals []foreignSignal) {
	m := c.m
	for i := c.shown; i < len(m.unread); i++ {
		s := foreignSignal{SignalReceived: m.unread[i]}
		if i >= m.timely() {
			s.After = m.arrivals.late[i-m.timely()].timer
		}
		signals = append(signals, s)
	}
	m.arrivals.late = nil
	return signals
}
