package workflows

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// A step whose result is too large has done its work, but the code takes it for failed and does not compensate it.
// Code may catch that error, and has done so if it answers with new work. Otherwise, if the error leaves the workflow's
// function or comes while the run is ending, the run is paused before it compensates:
//
//   - If the step's failure is not committed yet, the step blocks the run, and can be retried or completed.
//   - Otherwise the code halts, until new code catches the error or the run is canceled.
//
// An SDK names the function's error only after the compensations. So the worker lets the code run to its end, with
// operations that all fail at once, and then discards that machine.

// maxDryTurns bounds that run, since cleanup may retry for ever.
const maxDryTurns = 5000

// oversize is what a machine knows about work that is done, and whose result was too large.
type oversize struct {
	results  []oversizedResult
	watched  bool // in this call, an uncaught one halts the machine
	cleanup  bool // the code has begun to stop its branches
	undoable bool // foreign code has ended with compensations

	uncaught *oversizedResult
	spent    bool // the code has run to another end, and the machine must be made anew
}

type oversizedResult struct {
	seq uint64 // 0: it is the function's own result
	err *Error

	fresh bool   // it has come in this call
	late  bool   // the run's end had canceled the work
	asked uint64 // the last op before it
	undos int    // how many compensations Go code had then
}

// refusalDetails are the details of an error about a step's effects.
type refusalDetails struct {
	Code    event.Code `json:"code"`
	Message string     `json:"message"`
}

// refusesResultOf reports whether edri has found the result of finished work too large. A step or a handler may
// fail with the same type before it has done anything, and released SDKs differ from that only by their words.
func (e *Error) refusesResultOf(o *op) bool {
	if e.Type == ErrorInvalid || e.Type == ErrorRefused {
		var details refusalDetails
		return e.Decode(&details) == nil && details.Code == event.CodeTooLarge
	}
	return e.Type == ErrorTooLarge && slices.ContainsFunc([]string{
		"result of step " + o.name + ":",
		"step " + o.name + " returns ",   // Python
		"the step's result and effects ", // TypeScript
		"the response is larger than a history can take",
	}, func(words string) bool { return strings.HasPrefix(e.Message, words) })
}

// invalidEffects is the error of a step whose effects have failed a check.
func invalidEffects(which string, err error) *Error {
	e := invalid("%s: %v", which, err)
	if refused := event.AsError(err); refused.Code == event.CodeTooLarge {
		e.Details = mustMarshal(refusalDetails{refused.Code, refused.Message})
	}
	return e
}

// noteOversize takes the last error of a step or a request.
func (m *machine) noteOversize(o *op, err *Error) {
	s := &m.oversize
	if err.refusesResultOf(o) && !m.undoing {
		late := o.canceled && (m.cancelled || s.cleanup)
		s.results = append(s.results, oversizedResult{seq: o.seq, err: err, fresh: true, late: late, asked: m.seq, undos: len(m.undo)})
	}
}

// forgetCaught drops a result that the code has answered with work or a compensation. If the call has other
// inputs, the answer may be to those.
func (m *machine) forgetCaught() {
	if c := &m.call; m.undoing || c.recorded+c.to-c.from != 1 {
		return
	}
	m.oversize.results = slices.DeleteFunc(m.oversize.results, func(r oversizedResult) bool {
		return r.fresh && (len(m.undo) > r.undos || m.hasWorkAfter(r.asked))
	})
}

func (m *machine) hasWorkAfter(seq uint64) bool {
	for _, o := range m.ops {
		if o.seq > seq && o.kind != opTimer {
			return true
		}
	}
	return false
}

// noteUnsentEnd takes the error of an end that comes too late for the compensations.
func (m *machine) noteUnsentEnd(err error) {
	if e := toError(err); e != nil && e.Type == ErrorTooLarge && (len(m.undo) > 0 || m.oversize.undoable) {
		m.oversize.results = append(m.oversize.results, oversizedResult{err: e})
	}
}

// ending says how far the code has come with its end.
type ending struct{ cleanup, undoing, ended bool }

func (m *machine) ending() ending { return ending{m.oversize.cleanup, m.undoing, m.end != nil} }

// haltIfOversized ends a call in which the function may have failed.
func (m *machine) haltIfOversized(before ending) {
	s := &m.oversize
	if m.halt != nil {
		return
	}
	goesOn, dry := m.ending() == before, m.end == nil
	if goesOn {
		m.forgetCaught()
	}
	for i := range s.results {
		s.results[i].fresh = false
	}
	if !m.watchesOversize() || before.undoing || goesOn || dry && m.code == nil {
		return
	}
	m.runDry()
	if m.end == nil { // the code does not tell its error
		m.haltBy(&s.results[len(s.results)-1])
	} else if cause := s.causeOf(m.end.Err); cause != nil {
		m.haltBy(cause)
	} else if dry {
		s.spent = true
		m.fail(&fault{})
	}
}

// pauseByOversize takes the error of a Go function, before its compensations.
func (m *machine) pauseByOversize(err error) {
	m.forgetCaught()
	if !m.watchesOversize() {
		return
	}
	if cause := m.oversize.causeOf(toError(err)); cause != nil {
		m.haltBy(cause)
	}
}

func (m *machine) watchesOversize() bool {
	return m.oversize.watched && len(m.oversize.results) > 0 && !m.cancelled
}

// haltBy halts the machine, whatever a dry run has come to.
func (m *machine) haltBy(r *oversizedResult) {
	m.oversize.uncaught, m.end, m.halt = r, nil, nil
	m.fail(&fault{reason: string(event.CodeTooLarge), details: Note{Reason: r.advice()}, err: r.err})
}

// mustBlock reports whether the code would leave the work of a step as it is.
func (m *machine) mustBlock(seq uint64) bool {
	s := &m.oversize
	if s.uncaught != nil && s.uncaught.seq == seq {
		return true
	}
	succeeds := m.end != nil && m.end.Err == nil
	return !succeeds && slices.ContainsFunc(s.results, func(r oversizedResult) bool { return r.late && r.seq == seq })
}

// runDry lets the code come to its end without any work.
func (m *machine) runDry() {
	for turn := 0; turn < maxDryTurns && !m.halted() && len(m.ops) > 0; turn++ {
		for _, seq := range slices.Sorted(maps.Keys(m.ops)) {
			if o := m.ops[seq]; o != nil {
				o.resolve(nil, &Error{Type: anonymous, Final: true, Message: "not executed: edri only looks for the run's error"})
			}
		}
		m.turn()
	}
}

// causeOf returns the result by whose error the code has ended; nil: none. Go code may have wrapped it with %v.
func (s *oversize) causeOf(err *Error) *oversizedResult {
	if err == nil {
		return nil
	}
	for _, r := range slices.Backward(s.results) {
		if (err.Type == r.err.Type || err.Type == anonymous) && strings.Contains(err.Message, r.err.Message) {
			return &r
		}
	}
	return nil
}

func (r *oversizedResult) advice() string {
	if r.seq == 0 {
		return r.err.Message + "; store the value elsewhere, and pass a reference"
	}
	return fmt.Sprintf("%s; the work is done, and a failure of the run would not undo it: catch %s in the workflow, or cancel and resume the run", r.err.Message, r.err.Type)
}

// callWatched calls the code with the inputs of an advance.
func (r *live) callWatched() {
	r.m.oversize.watched = !r.caughtOversize
	r.m.callCode()
	r.m.oversize.watched = false
}

// callsAgain reports whether the machine is used up or a step must block, so that a new machine gets the same inputs.
func (r *live) callsAgain() bool {
	s := &r.m.oversize
	again := s.spent
	r.caughtOversize = r.caughtOversize || s.spent
	for _, p := range r.batch {
		if res := p.result; res != nil && res.err != nil && !res.pauses && r.m.mustBlock(res.seq) {
			res.pauses = true
			again = true
		}
	}
	if again {
		r.lookFirst()
	}
	return again
}
