package workflows

import (
	"context"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
)

// SignalOf declares a signal's name and input type. The workflow's code and the senders share it.
type SignalOf[In any] struct{ name string }

// NewSignal declares a signal with the given name.
func NewSignal[In any](name string) SignalOf[In] { return SignalOf[In]{name} }

// Send sends the signal, once, to the latest run with the ID.
func (s SignalOf[In]) Send(ctx context.Context, c Client, run string, in In) error {
	message, err := s.Message(in)
	if err != nil {
		return err
	}
	return c.SignalRun(ctx, RunID{ID: run}, message)
}

// Message returns the signal with its input, for StartOptions and for commits. If the input loses data, the call
// that sends the signal refuses it.
func (s SignalOf[In]) Message(in In) (Signal, error) {
	what := "input of signal " + s.name
	input, err := encodeOutside(what, in)
	if err != nil {
		return Signal{Name: s.name}, err
	}
	err = refuseOutside(what, lossless.Remember(input, what, in, lossless.ReaderOf[In]()))
	if err != nil && !logLossInWorkflow(err) {
		return Signal{Name: s.name}, err
	}
	return Signal{Name: s.name, Input: input}, nil
}

// Receive waits for the signal in the workflow's code, like Channel.Receive.
func (s SignalOf[In]) Receive(ctx Context) (In, error) { return s.Channel(ctx).Receive(ctx) }

// ReceiveFor waits for the signal until d has passed, like Channel.ReceiveFor.
func (s SignalOf[In]) ReceiveFor(ctx Context, d time.Duration) (in In, ok bool, err error) {
	return s.Channel(ctx).ReceiveFor(ctx, d)
}

// Channel returns the channel of the signal, which First and All can wait for too.
func (s SignalOf[In]) Channel(ctx Context) Channel[In] { return Signals[In](ctx, s.name) }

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
	HandleQuery(ctx, q.name, handle)
}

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
	HandleUpdate(ctx, u.name, handle, validate)
}

// ask encodes the input of a query or an update, passes it to the send callback, and decodes the answer.
func ask[Out, In any](ctx context.Context, c Client, what string, in In, send func([]byte) ([]byte, error)) (Out, error) {
	var none Out
	input, err := encodeOutside("input of "+what, in)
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

// SendTo sends the signal from a workflow's code to the latest run with the ID, as SignalRun does.
func (s SignalOf[In]) SendTo(ctx Context, run string, in In) error {
	return SignalRun(ctx, run, s.name, in)
}
