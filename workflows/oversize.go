package workflows

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
)

// A step whose result is too large has done its work, but the code sees a failure and does not compensate the
// step. The code may catch that error. It counts as caught if the code reacts with new work. Otherwise, if the
// workflow's function returns the error, or the error arrives while the run is ending, the run is paused before
// it compensates:
//
//   - If the step's failure is not committed yet, the step blocks the run, and can be retried or completed.
//   - Otherwise the code halts, until new code catches the error or the run is canceled.
//
// An SDK reports the function's error only after the compensations. So the worker makes a dry run: it lets the
// code run to its end while all operations fail at once. Then it discards that machine.

// maxDryTurns limits the dry run, because cleanup code may retry for ever.
const maxDryTurns = 5000

// oversize tracks finished work whose result was too large to record.
type oversize struct {
	results  []oversizedResult
	watched  bool // in this call, an uncaught oversized result halts the machine
	cleanup  bool // the code has begun to stop its branches
	undoable bool // foreign code has ended with compensations

	uncaught *oversizedResult
	spent    bool // a dry run ended for another reason, so the machine must be rebuilt
}

type oversizedResult struct {
	seq uint64 // the op's number, or 0 for the result of the workflow's function
	err *Error

	fresh bool   // the result arrived in the current call
	late  bool   // the op was canceled because the run is ending
	asked uint64 // number of the run's last op when the result arrived
	undos int    // number of registered Go compensations when the result arrived
}

// refusalDetails are the details of an error about a step's effects.
type refusalDetails struct {
	Code    event.Code `json:"code"`
	Message string     `json:"message"`
}

// refusesResultOf reports whether e says that the op has finished, but its result was too large. A step or a
// handler may also fail with ErrorTooLarge before it has done anything. With released SDKs, only the message
// distinguishes the two cases.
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

// noteOversize remembers the final error of a step or a request, if it is about an oversized result.
func (m *machine) noteOversize(o *op, err *Error) {
	s := &m.oversize
	if err.refusesResultOf(o) && !m.undoing {
		late := o.canceled && (m.cancelled || s.cleanup)
		s.results = append(s.results, oversizedResult{seq: o.seq, err: err, fresh: true, late: late, asked: m.seq, undos: len(m.undo)})
	}
}

// forgetCaught forgets an oversized result if the code has reacted to it with new work or a new compensation. It
// does nothing if the call has several inputs, because the code may have reacted to another input.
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

// noteUnsentEnd remembers that the run's own result, or the next run's input, is too large. This matters only if
// the code has compensations, because it is too late to run them.
func (m *machine) noteUnsentEnd(err error) {
	if e := toError(err); e != nil && e.Type == ErrorTooLarge && (len(m.undo) > 0 || m.oversize.undoable) {
		m.oversize.results = append(m.oversize.results, oversizedResult{err: e})
	}
}

// ending says which stages of ending the run the code has reached.
type ending struct{ cleanup, undoing, ended bool }

func (m *machine) ending() ending { return ending{m.oversize.cleanup, m.undoing, m.end != nil} }

// haltIfOversized runs at the end of a call. It halts the machine if an oversized result makes the workflow's
// function fail.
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
	if m.end == nil { // the dry run did not finish, so the function's error is unknown
		m.haltBy(&s.results[len(s.results)-1])
	} else if cause := s.causeOf(m.end.Err); cause != nil {
		m.haltBy(cause)
	} else if dry {
		s.spent = true
		m.fail(&fault{})
	}
}

// pauseByOversize halts the machine if a Go workflow has failed because of an oversized result. It is called
// before the compensations run.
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

// haltBy halts the machine because of r, and discards the outcome of any dry run.
func (m *machine) haltBy(r *oversizedResult) {
	m.oversize.uncaught, m.end, m.halt = r, nil, nil
	m.fail(&fault{reason: string(event.CodeTooLarge), details: Note{Reason: r.advice()}, err: r.err})
}

// mustBlock reports whether a step with an oversized result must block the run, because the code would neither
// use nor undo its work.
func (m *machine) mustBlock(seq uint64) bool {
	s := &m.oversize
	if s.uncaught != nil && s.uncaught.seq == seq {
		return true
	}
	succeeds := m.end != nil && m.end.Err == nil
	return !succeeds && slices.ContainsFunc(s.results, func(r oversizedResult) bool { return r.late && r.seq == seq })
}

// runDry fails every op without executing it, until the code ends.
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

// causeOf returns the oversized result that has caused err, or nil. It compares messages, because Go code may
// have wrapped the error with %v.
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

// callWatched calls the code, and checks for uncaught oversized results unless a dry run has ruled them out.
func (r *live) callWatched() {
	r.m.oversize.watched = !r.caughtOversize
	r.m.callCode()
	r.m.oversize.watched = false
}

// callsAgain discards the machine after a dry run, or if a step must block the run. A new machine then gets the
// same inputs. It reports whether it has discarded the machine.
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
		r.askAndRedo()
	}
	return again
}
