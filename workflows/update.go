package workflows

import (
	"context"

	"github.com/edri-io/edri/workflows/internal/machine"
)

// UpdateOf declares an update's name and types. The workflow's code and the senders share it.
type UpdateOf[In, Out any] struct{ name string }

// NewUpdate declares an update with the given name.
func NewUpdate[In, Out any](name string) UpdateOf[In, Out] { return UpdateOf[In, Out]{name} }

// Send sends the update, once, to the latest run with the ID, and returns the answer. An *Error
// comes from the handler or the validator. If the validator refused the update, nothing was
// changed. Each call is a new update; to repeat one that got no answer, give UpdateRun an id.
func (u UpdateOf[In, Out]) Send(ctx context.Context, c Client, run string, in In) (Out, error) {
	return ask[Out](ctx, c, "update "+u.name, in, func(input []byte) ([]byte, error) {
		return c.UpdateRun(ctx, RunID{ID: run}, "", u.name, input)
	})
}

// Handle registers the update's handler, as HandleUpdate does; validate may be nil.
func (u UpdateOf[In, Out]) Handle(ctx Context, handle func(Context, In) (Out, error), validate func(In) error) {
	machine.HandleUpdate(ctx, u.name, handle, validate)
}

// HandleUpdate registers the handler of the named update. The handler runs as a coroutine (see Go)
// and may do anything that workflow code may do. Its result answers the update.
//
// If the validate callback is not nil, it is called first and may read the code's variables. If it returns
// an error, the update is refused and does not appear in the history.
//
// A run keeps the answers, so that a repeated update gets the same answer. It accepts at most 2,000
// updates, including refused ones, and no more once its answers reach 16 MiB. A long-lived run must
// call ContinueAsNew before that. If handlers wait, for a step for example, call [DrainUpdates] first.
func HandleUpdate[In, Out any](ctx Context, name string, handle func(Context, In) (Out, error), validate func(In) error) {
	machine.HandleUpdate(ctx, name, handle, validate)
}

// DrainUpdates stops the run from accepting updates, and waits until the handlers of all accepted updates
// have returned. Call it in the workflow's function, before you compute the result or the input of
// [ContinueAsNew]. Otherwise an update whose handler still waits at the run's end fails with
// ErrorUnhandled. A handler must not call DrainUpdates, because the handler would wait for itself.
//
// Later updates wait while the run has an open step, request or child. They go to the run that continues this one, or
// fail with ErrorUnhandled if the run ends in another way. If the code goes on to wait only for a signal, an event or a
// timer, the run accepts updates again. DrainUpdates returns an *Error if ctx is canceled first.
func DrainUpdates(ctx Context) error { return machine.DrainUpdates(ctx) }
