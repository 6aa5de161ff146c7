package workflows

import "github.com/edri-io/edri/internal/format/replayrules"

// arrivals keeps the order between the timers of a call and its other inputs. Without it, a signal that came
// after its timeout would win if no worker ran in between.
//
// Timers divide a call's inputs into phases. All inputs are applied at once, so code that only looks for signals
// finds them all. But waits end phase by phase.
//
//	input   signal  event │ timer │ signal  result │ timer
//	phase         0       │   1   │       2        │   3
//
// Foreign code gets its news in order already. It only learns after which timer each signal came.
type arrivals struct {
	ordered bool // the call has phases, see CallRecord.Ordered
	giving  bool // an input is being applied
	// last is the phase of the last input, and reached the phase that waits see. Both grow from call to call.
	last, reached int
	first         int    // the call's first phase
	resolved      int    // the last phase in which an op has ended
	timer         uint64 // the call's last timer; 0: it has none
	afterTimer    bool   // that is the last input
	// late describes the last of the unread signals: those of phases that are not reached.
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

// next reaches the next phase, if there is one.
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

// timely returns how many of the unread signals can end a wait.
func (m *machine) timely() int { return len(m.unread) - len(m.arrivals.late) }

// isReady reports whether an op can end a wait.
func (o *op) isReady() bool { return o.done && o.phase <= o.m.arrivals.reached }

// isOver reports whether a scope's cancel can end a wait.
func (s *scope) isOver() bool { return s.err != nil && s.phase <= s.m.arrivals.reached }

// foreignSignal is a signal in a turn.
type foreignSignal struct {
	SignalReceived
	After uint64 `json:"after,omitempty"` // the last timer of the turn that fired before it came
}

// takeSignals returns the unread signals that the copy does not have.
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
