package machine

import (
	"fmt"
	"runtime"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/errortext"
)

const (
	ReasonPanic   = "panic"
	reasonStuck   = "stuck"
	reasonInvalid = "invalid"
)

// outcome says whether a run's code has ended, or cannot continue.
type outcome struct {
	end   *run.End       // set when the run has ended
	endAt event.Revision // the revision of that end, if the history has it
	halt  *Fault         // set when the workflow's code cannot continue

	// The parts of the machine that it uses.
	co *coroutines
}

// Fault is the reason why a run's code cannot continue, such as a panic.
type Fault struct {
	reason  string // becomes Block.Reason
	details any
	err     error
	// kept is the number of records in recorder.out that are committed despite the fault.
	kept int
	// atCall is true if the code has asked for another operation than the history records.
	atCall bool
	// keepsInputs makes the worker commit the records that fault.kept counts, even if the workflow's code differs
	// from its history. After such a difference, the worker normally commits nothing.
	keepsInputs bool
}

// encodeDetails returns the Block.Details.
func (f *Fault) encodeDetails() []byte {
	if d, ok := f.details.(*run.Divergence); ok {
		return run.MustMarshal(divergenceDetails(d))
	}
	return run.MustMarshal(f.details)
}

// fail stops the run's code because of a fault. If it is called on a coroutine, that coroutine exits, and
// fail does not return.
func (out *outcome) fail(f *Fault) {
	if out.halt == nil {
		out.halt = f
	}
	out.co.closing.Store(true)
	if out.co.current != nil {
		runtime.Goexit()
	}
}

// refuseCode pauses the run at a certain mistake of its code. Do not call it while the code repeats its history.
func (out *outcome) refuseCode(err *run.Error) {
	out.fail(&Fault{reason: reasonInvalid, details: run.Note{Reason: errortext.Cut(err.Message, run.MaxMessage)}, err: err})
}

// StackDetails is the Block.Details for code that has panicked or is stuck.
type StackDetails struct {
	Text  string `json:"text"`
	Stack string `json:"stack,omitempty"`
}

func newStackDetails(text string, stack []byte) StackDetails {
	return StackDetails{errortext.Cut(text, run.MaxMessage), errortext.Cut(string(stack), run.MaxDetails)}
}

// panicked records a panic in the workflow's code as the reason why the run cannot continue.
func (u *unwinding) panicked(text string, stack []byte) {
	if u.outcome.halt == nil {
		u.notePanic()
		err := &run.Error{Type: run.ErrorPanic, Message: text}
		u.outcome.halt = &Fault{reason: ReasonPanic, details: newStackDetails(text, stack), err: err}
	}
}

func (out *outcome) stuck() {
	co := out.co.running.Load()
	text := fmt.Sprintf("the workflow's code did not wait by way of its context for %v", out.co.limit)
	err := &run.Error{Type: run.ErrorTimeout, Message: text}
	out.halt = &Fault{reason: reasonStuck, details: newStackDetails(text, stackOf(co)), err: err}
}

// Err returns the fault as an error. It is a *Divergence if the code differs from its history.
func (f *Fault) Err() error { return f.err }

// IsStuck reports whether the code has not waited in time.
func (f *Fault) IsStuck() bool { return f.reason == reasonStuck }

// Divergence returns how the code differs from its history, or nil for another fault.
func (f *Fault) Divergence() *run.Divergence {
	d, _ := f.details.(*run.Divergence)
	return d
}

// halted reports whether the run's code has ended or cannot continue, so that it takes no more inputs.
func (out *outcome) halted() bool { return out.halt != nil || out.end != nil }
