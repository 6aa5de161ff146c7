package workflows

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// A step whose result is too large has done its work, but the code takes it for failed and does not compensate it.
// Code may catch that error. If the error leaves the workflow's function, the run is paused before it compensates:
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
	results []oversizedResult
	watched bool // in this call, an uncaught one halts the machine
	cleanup bool // the code has begun to stop its branches

	uncaught *oversizedResult
	spent    bool // the code has run to another end, and the machine must be made anew
}

type oversizedResult struct {
	seq uint64 // 0: it is the function's own result
	err *Error
}

// refusalDetails are the details of an error about a step's effects.
type refusalDetails struct {
	Code    event.Code `json:"code"`
	Message string     `json:"message"`
}

func (e *Error) isTooLarge() bool {
	if e.Type != ErrorInvalid && e.Type != ErrorRefused {
		return e.Type == ErrorTooLarge
	}
	var details refusalDetails
	return e.Decode(&details) == nil && details.Code == event.CodeTooLarge
}

// invalidEffects is the error of a step whose effects have failed a check.
func invalidEffects(which string, err error) *Error {
	e := invalid("%s: %v", which, err)
	if refused := event.AsError(err); refused.Code == event.CodeTooLarge {
		e.Details = mustMarshal(refusalDetails{refused.Code, refused.Message})
	}
	return e
}

// noteOversize takes the last error of some work; nil: it has none.
func (m *machine) noteOversize(seq uint64, err *Error) {
	if err != nil && err.isTooLarge() && !m.undoing {
		m.oversize.results = append(m.oversize.results, oversizedResult{seq, err})
	}
}

// noteUnsentEnd takes the error of an end that comes too late for the compensations. An SDK does not say
// whether it has any.
func (m *machine) noteUnsentEnd(err error) {
	if len(m.undo) > 0 || m.code != nil && m.seq > 0 {
		m.noteOversize(0, toError(err))
	}
}

// ending says how far the code has come with its end.
type ending struct{ cleanup, undoing, ended bool }

func (m *machine) ending() ending { return ending{m.oversize.cleanup, m.undoing, m.end != nil} }

// haltIfOversized ends a call in which the function may have failed.
func (m *machine) haltIfOversized(before ending) {
	s := &m.oversize
	if !s.watched || len(s.results) == 0 || m.halt != nil || m.cancelled || before.undoing || m.ending() == before {
		return
	}
	dry := m.end == nil
	m.runDry()
	s.uncaught = s.causeOf(m.end)
	switch {
	case s.uncaught != nil:
		m.end = nil
		m.fail(&fault{reason: string(event.CodeTooLarge), details: Note{Reason: s.uncaught.advice()}, err: s.uncaught.err})
	case dry:
		s.spent = true
		m.fail(&fault{})
	}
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
func (s *oversize) causeOf(end *End) *oversizedResult {
	if end == nil || end.Err == nil {
		return nil
	}
	for _, r := range slices.Backward(s.results) {
		if (end.Err.Type == r.err.Type || end.Err.Type == anonymous) && strings.Contains(end.Err.Message, r.err.Message) {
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

// callsAgain reports whether haltIfOversized has used up the machine, so that a new one gets the same inputs.
func (r *live) callsAgain() bool {
	s := &r.m.oversize
	again := s.spent
	r.caughtOversize = r.caughtOversize || s.spent
	for _, p := range r.batch {
		if res := p.result; s.uncaught != nil && res != nil && res.seq == s.uncaught.seq && res.err != nil && !res.pauses {
			res.pauses = true
			again = true
		}
	}
	if again {
		r.lookFirst()
	}
	return again
}
