package workflows

import (
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// Child is a run that this run started.
type Child[Out any] struct {
	Future[Out]
	ID string
}

// ChildOptions say how a child run is started. The zero ChildOptions are the defaults. Invalid
// options fail the child, with ErrorInvalid or ErrorTooLarge.
type ChildOptions = machine.ChildOptions

// RunChild starts a run and waits for its result. An error is an *Error.
func (f *Function[In, Out]) RunChild(ctx Context, in In, options ...ChildOptions) (Out, error) {
	return f.StartChild(ctx, in, options...).Get(ctx)
}

// StartChild starts a child run, with the workflow's current version for new runs. If ctx is
// canceled, the child is asked to end. Its result is still whatever it returns.
func (f *Function[In, Out]) StartChild(ctx Context, in In, options ...ChildOptions) *Child[Out] {
	var with ChildOptions
	if len(options) > 0 {
		with = options[0]
	}
	return StartChildNamed[Out](ctx, f.def.Name, in, with)
}

// StartChildNamed is StartChild for a workflow that is known by its name only. Use it for a
// workflow in another program, or for one that starts itself.
func StartChildNamed[Out any](ctx Context, workflow string, in any, options ChildOptions) *Child[Out] {
	o, id := machine.StartChild(ctx, workflow, in, options)
	return &Child[Out]{Future: Future[Out]{o}, ID: id}
}

// Cancel asks the child run to end.
func (c *Child[Out]) Cancel(ctx Context, reason string) { c.o.CancelChild(reason) }

// ClosePolicy says what happens to a child when its parent ends.
type ClosePolicy = run.ClosePolicy

// When a parent ends, its child can be terminated, canceled or left running. If the parent continues as new, the
// next run does not inherit the children.
const (
	CloseTerminate = run.CloseTerminate // the child is terminated; the default before 0.7
	CloseCancel    = run.CloseCancel
	CloseAbandon   = run.CloseAbandon
	// CloseDefault is how a run records a child that has no close policy. A parent that
	// succeeds waits for the child, a terminated parent terminates it, and any other ending cancels it. To get it,
	// leave ChildOptions.OnClose empty.
	CloseDefault = run.CloseDefault
)
