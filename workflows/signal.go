package workflows

import (
	"context"
	"time"

	"github.com/edri-io/edri/internal/base/lossless"
	"github.com/edri-io/edri/workflows/internal/machine"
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

// SendTo sends the signal from a workflow's code to the latest run with the ID, as SignalRun does.
func (s SignalOf[In]) SendTo(ctx Context, run string, in In) error {
	return SignalRun(ctx, run, s.name, in)
}

// Message returns the signal with its input, for StartOptions and for commits. If the input loses data, the call
// that sends the signal refuses it.
func (s SignalOf[In]) Message(in In) (Signal, error) {
	what := "input of signal " + s.name
	input, err := machine.EncodeOutside(what, in)
	if err != nil {
		return Signal{Name: s.name}, err
	}
	err = refuseOutside(what, lossless.Remember(input, what, in, lossless.ReaderOf[In]()))
	if err != nil && !machine.LogLossInWorkflow(err) {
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

// Channel receives the signals with one name. Signals are kept in order until the workflow's code receives
// them. After ContinueAsNew, the new run gets the unreceived signals.
type Channel[T any] struct{ c machine.Channel[T] }

// Signals returns the channel of the signals of a name, whose input is decoded into T.
func Signals[T any](ctx Context, name string) Channel[T] {
	return Channel[T]{machine.OpenChannel[T](ctx, name)}
}

func (c Channel[T]) waitable() machine.Waitable { return c.c.Waitable() }

// Receive waits for a signal. It returns an *Error if ctx is canceled, or if the signal's input cannot be decoded into
// T (ErrorInvalid). Such a signal still counts as received, so the workflow's code can continue with the next one.
//
// If the workflow's function returns that decoding error, the run does not fail: a bad signal must
// not end a run. The run is paused until the code is fixed or the run is reset. To fail the run,
// return a different error. To accept any JSON, use a channel of json.RawMessage.
func (c Channel[T]) Receive(ctx Context) (T, error) {
	return c.c.Receive(ctx)
}

// TryReceive receives a signal without waiting; ok reports whether there was one.
func (c Channel[T]) TryReceive(Context) (value T, ok bool, err error) {
	return c.c.TryReceive()
}

// ReceiveFor waits up to d for a signal, with a durable timer; ok reports whether one arrived. It
// returns the errors of Receive and of the timer. A signal that came after the timer had fired stays in the channel.
func (c Channel[T]) ReceiveFor(ctx Context, d time.Duration) (value T, ok bool, err error) {
	return c.c.ReceiveFor(ctx, d)
}

// Len returns how many signals are waiting.
func (c Channel[T]) Len() int {
	return c.c.Len()
}
