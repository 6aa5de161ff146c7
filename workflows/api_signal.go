package workflows

import "time"

// Channel receives the signals with one name. Signals are kept in order until the workflow's code receives
// them. After ContinueAsNew, the new run gets the unreceived signals.
type Channel[T any] struct{ c channel[T] }

// Signals returns the channel of the signals of a name, whose input is decoded into T.
func Signals[T any](ctx Context, name string) Channel[T] {
	return Channel[T]{openChannel[T](ctx, name)}
}

func (c Channel[T]) waitable() waitable { return c.c.Waitable() }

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
