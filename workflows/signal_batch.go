package workflows

import "github.com/edri-io/edri/workflows/internal/machine"

// BatchOptions say when a batch of signals is complete. The first limit that is reached ends the batch. If both
// time limits are 0, the batch is complete as soon as it has a signal.
type BatchOptions = machine.BatchOptions

// ReceiveBatch waits for a batch of these signals, as Channel.ReceiveBatch does.
func (s SignalOf[In]) ReceiveBatch(ctx Context, options BatchOptions) ([]In, error) {
	return Signals[In](ctx, s.name).ReceiveBatch(ctx, options)
}

// ReceiveBatch waits for a signal, and then for more until the batch is complete. It returns at least one
// signal, oldest first. To debounce, use the last one. The signals stay in the channel until ReceiveBatch
// returns, so a cancel loses none.
//
// A batch ends before a signal that cannot be decoded. The next call takes that signal alone, and fails as Receive does.
func (c Channel[T]) ReceiveBatch(ctx Context, options BatchOptions) ([]T, error) {
	return c.c.ReceiveBatch(ctx, options)
}
