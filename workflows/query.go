package workflows

import (
	"context"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows/internal/machine"
)

// QueryOf declares a query's name and types. The workflow's code and the senders share it.
type QueryOf[In, Out any] struct{ name string }

// NewQuery declares a query with the given name.
func NewQuery[In, Out any](name string) QueryOf[In, Out] { return QueryOf[In, Out]{name} }

// Send queries the latest run with the ID, even if it has ended, and returns the answer. It waits
// for a worker that has the run's code. An *Error comes from the code.
func (q QueryOf[In, Out]) Send(ctx context.Context, c Client, run string, in In) (Out, error) {
	return ask[Out](ctx, c, "query "+q.name, in, func(input []byte) ([]byte, error) {
		return c.QueryRun(ctx, RunID{ID: run}, q.name, input)
	})
}

// Handle registers the query's handler, as HandleQuery does.
func (q QueryOf[In, Out]) Handle(ctx Context, handle func(In) (Out, error)) {
	machine.HandleQuery(ctx, q.name, handle)
}

// HandleQuery registers the handler of the named query. It keeps answering after the run has ended.
// The handler may read the code's variables, but must not change anything.
func HandleQuery[In, Out any](ctx Context, name string, handle func(In) (Out, error)) {
	machine.HandleQuery(ctx, name, handle)
}

// ask encodes the input of a query or an update, passes it to the send callback, and decodes the answer.
func ask[Out, In any](ctx context.Context, c Client, what string, in In, send func([]byte) ([]byte, error)) (Out, error) {
	var none Out
	input, err := machine.EncodeOutside("input of "+what, in)
	if err == nil {
		err = checkOutside("input of "+what, in, lossless.SameType)
	}
	if err != nil {
		return none, err
	}
	answer, err := send(input)
	if err != nil {
		return none, err
	}
	return decodeOutside[Out]("answer to "+what, answer)
}
