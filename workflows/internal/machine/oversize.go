package machine

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
)

// From replayrules.Defaults07 on, a step whose result is too large always blocks its run (failStep). Such runs need this file
// only for responses and for their own results. Only older histories need the rules for steps.
//
// A step whose result is too large has done its work. But the workflow's code sees a failure, and so does not
// compensate the step. That is acceptable if the code catches the error, which means that it reacts with new work.
//
// An uncaught error pauses the run before the compensations, if the workflow's function returns the error or the
// run is already ending. The pause takes one of two forms:
//
//   - If the step's failure is not committed yet, the step blocks the run, and can be retried or completed.
//   - Otherwise the code halts, until new code catches the error or the run is canceled.
//
// An SDK reports the function's error only after the compensations. So the worker makes a dry run: it lets the
// workflow's code run to its end while all operations fail at once. Then it discards the state of that execution.

// maxDryTurns limits the rounds of Machine.runDry, which fails all operations until the workflow's code
// ends. The limit is needed because cleanup code may retry for ever.
const maxDryTurns = 5000

// largeResultsAdvice ends the message about a result that is too large.
const largeResultsAdvice = "; store the value as a blob, and pass a reference, as docs/guides/blobs.md shows"

// oversize tracks finished work whose result was too large to record.
type oversize struct {
	results  []oversizedResult
	watched  bool // if true, an oversized result that the workflow does not catch stops its code
	cleanup  bool // the code has begun to stop its other coroutines
	undoable bool // code in another language has ended with compensations

	uncaught *oversizedResult
	spent    bool // a dry run has changed the run's state and found no problem, so a replay is needed

	// The parts of the machine that it uses.
	call          *call
	compensations *compensations
	ops           *opTable
	outcome       *outcome
	settling      *settling
}

type oversizedResult struct {
	seq uint64 // the operation's number, or 0 for the result of the workflow's function
	err *run.Error

	fresh bool   // the result arrived with the current inputs
	late  bool   // the operation was canceled because the run is ending
	asked uint64 // number of the run's last operation when the result arrived
	undos int    // number of registered Go compensations when the result arrived
}

// refusalDetails are the details of an error about a step's effects.
type refusalDetails struct {
	Code    event.Code `json:"code"`
	Message string     `json:"message"`
}

// refusesResultOf reports whether e says that the operation has finished, but its result was too large. A
// step or a handler may also fail with ErrorTooLarge before it has done anything. With released SDKs, only
// the message distinguishes the two cases.
func refusesResultOf(e *run.Error, o *Op) bool {
	if e.Type == run.ErrorInvalid || e.Type == run.ErrorRefused {
		var details refusalDetails
		return e.Decode(&details) == nil && details.Code == event.CodeTooLarge
	}
	return e.Type == run.ErrorTooLarge && slices.ContainsFunc([]string{
		"result of step " + o.name + ":",
		"step " + o.name + " returns ",   // the message of the Python SDK
		"the step's result and effects ", // the message of the TypeScript SDK
		"the response is larger than a history can take",
	}, func(words string) bool { return strings.HasPrefix(e.Message, words) })
}

// withLargeResultsAdvice returns the error to record for a step's attempt. All languages get the advice here.
func withLargeResultsAdvice(e *run.Error, o *Op) *run.Error {
	if e.Type != run.ErrorTooLarge || !refusesResultOf(e, o) {
		return e
	}
	advised := *e
	advised.Message += largeResultsAdvice
	return &advised
}

// InvalidEffects is the error of a step whose effects have failed a check.
func InvalidEffects(which string, err error) *run.Error {
	e := run.Invalid("%s: %v", which, err)
	if refused := event.AsError(err); refused.Code == event.CodeTooLarge {
		e.Details = run.MustMarshal(refusalDetails{refused.Code, refused.Message})
	}
	return e
}

// noteOversize remembers the final error of a step or a request, if it is about an oversized result.
func (s *oversize) noteOversize(o *Op, err *run.Error) {
	if refusesResultOf(err, o) && !s.compensations.undoing {
		late := o.canceled && (s.settling.cancelled || s.cleanup)
		s.results = append(s.results, oversizedResult{seq: o.seq, err: err, fresh: true, late: late, asked: s.ops.last, undos: len(s.compensations.undo)})
	}
}

// forgetCaught forgets an oversized result if the workflow's code has reacted to it with new work or a new
// compensation. It does nothing if the code got several inputs together, because the code may have reacted
// to another input.
func (s *oversize) forgetCaught() {
	if c := s.call; s.compensations.undoing || c.recorded+c.to-c.from != 1 {
		return
	}
	s.results = slices.DeleteFunc(s.results, func(r oversizedResult) bool {
		return r.fresh && (len(s.compensations.undo) > r.undos || s.ops.hasWorkAfter(r.asked))
	})
}

// noteUnsentEnd remembers that the run's own result, or the next run's input, is too large. This matters
// only if the workflow's code has compensations, because it is too late to run them.
func (s *oversize) noteUnsentEnd(err error) {
	if e := run.ToError(err); e != nil && e.Type == run.ErrorTooLarge && (len(s.compensations.undo) > 0 || s.undoable) {
		s.results = append(s.results, oversizedResult{err: e})
	}
}

// ending says which stages of ending the run the workflow's code has reached.
type ending struct{ cleanup, undoing, ended bool }

func (s *oversize) ending() ending {
	return ending{s.cleanup, s.compensations.undoing, s.outcome.end != nil}
}

// haltIfOversized is called after the code has handled its inputs. It stops the code, which pauses the run,
// if a result that is too large to record makes the workflow's function fail.
func (m *Machine) haltIfOversized(before ending) {
	s := &m.oversize
	if m.outcome.halt != nil {
		return
	}
	goesOn, dry := m.oversize.ending() == before, m.outcome.end == nil
	if goesOn {
		m.oversize.forgetCaught()
	}
	for i := range s.results {
		s.results[i].fresh = false
	}
	if !m.oversize.watchesOversize() || before.undoing || goesOn || dry && m.code == nil {
		return
	}
	m.runDry()
	if m.outcome.end == nil { // the dry run did not finish, so the function's error is unknown
		m.oversize.haltBy(&s.results[len(s.results)-1])
	} else if cause := s.causeOf(m.outcome.end.Err); cause != nil {
		m.oversize.haltBy(cause)
	} else if dry {
		s.spent = true
		m.outcome.fail(&Fault{})
	}
}

// pauseByOversize pauses the run if a Go workflow has failed because of a result that is too large to
// record. It is called before the compensations run.
func (s *oversize) pauseByOversize(err error) {
	s.forgetCaught()
	if !s.watchesOversize() {
		return
	}
	if cause := s.causeOf(run.ToError(err)); cause != nil {
		s.haltBy(cause)
	}
}

func (s *oversize) watchesOversize() bool {
	return s.watched && len(s.results) > 0 && !s.settling.cancelled
}

// haltBy stops the run's code because of the oversized result r. It discards any outcome that runDry has produced.
func (s *oversize) haltBy(r *oversizedResult) {
	s.uncaught, s.outcome.end, s.outcome.halt = r, nil, nil
	s.outcome.fail(&Fault{reason: string(event.CodeTooLarge), details: run.Note{Reason: r.advice()}, err: r.err})
}

// runDry fails every operation without executing it, until the code ends. This shows which error the
// workflow's function returns.
func (m *Machine) runDry() {
	for turn := 0; turn < maxDryTurns && !m.outcome.halted() && len(m.ops.open) > 0; turn++ {
		for _, seq := range slices.Sorted(maps.Keys(m.ops.open)) {
			if o := m.ops.open[seq]; o != nil {
				o.resolve(nil, notExecuted())
			}
		}
		m.turn()
	}
}

// notExecuted returns the error of an operation in a dry run.
func notExecuted() *run.Error {
	return &run.Error{Type: run.Anonymous, Final: true, Message: "not executed: edri only looks for the run's error"}
}

// causeOf returns the oversized result that has caused err, or nil. It compares messages, because Go code may
// have wrapped the error with %v.
func (s *oversize) causeOf(err *run.Error) *oversizedResult {
	if err == nil {
		return nil
	}
	for _, r := range slices.Backward(s.results) {
		message := strings.TrimSuffix(r.err.Message, largeResultsAdvice)
		if (err.Type == r.err.Type || err.Type == run.Anonymous) && strings.Contains(err.Message, message) {
			return &r
		}
	}
	return nil
}

func (r *oversizedResult) advice() string {
	if r.seq == 0 {
		return r.err.Message + largeResultsAdvice
	}
	return fmt.Sprintf("%s; the work is done, and a failure of the run would not undo it: catch %s in the workflow, or cancel and resume the run", r.err.Message, r.err.Type)
}

// callWatched runs the workflow's code, and checks whether it fails because a result was too large to
// record. It skips the check if Machine.runDry has already ruled that out.
func (d *Driver) callWatched() {
	d.m.oversize.watched = !d.caughtOversize
	d.m.unwinding.trial = d.panicTrial
	d.m.unwinding.watched = d.panicTrial != deferredExecute && !d.def.Options.PanicFails
	d.m.callCode()
	d.m.unwinding.watched = false
	d.m.oversize.watched = false
}

// callsAgain reports whether the state of the run's code is no longer usable.
// This happens after a dry run (Machine.runDry), or if a step's oversized result must pause the run. After a
// replay, the code gets the same inputs again.
func (d *Driver) callsAgain() bool {
	if d.m.unwinding.spent {
		d.panicTrial = d.m.unwinding.trial
		return true
	}
	s := &d.m.oversize
	again := s.spent
	d.caughtOversize = d.caughtOversize || s.spent
	for _, p := range d.batch {
		if res := p.result; res != nil && res.Err != nil && !res.Pauses && d.m.oversize.mustBlock(res.Seq) {
			res.Pauses = true
			again = true
		}
	}
	return again
}
