package workflows

import "github.com/edri-io/edri/workflows/internal/machine"

// Future is the result of an operation that may not have finished yet.
type Future[T any] struct{ o *machine.Op }

// Get waits for the result. An error is an *Error, even if ctx is canceled first.
func (f *Future[T]) Get(ctx Context) (T, error) { return machine.Get[T](ctx, f.o) }

// Ready reports whether Get would not wait.
func (f *Future[T]) Ready() bool { return f.o.Ready() }

func (f *Future[T]) waitable() machine.Waitable { return f.o.Waitable() }

// Awaitable is a Future or a Channel.
type Awaitable interface{ waitable() machine.Waitable }

func waitables(of []Awaitable) []machine.Waitable {
	list := make([]machine.Waitable, len(of))
	for i, a := range of {
		list[i] = a.waitable()
	}
	return list
}

// First waits until one of its arguments is ready, and returns its index. If several are ready, it
// returns the lowest index. The others continue; cancel their context to stop them.
//
// To wait for a signal, pass its Channel. A coroutine that calls Receive takes the next signal even after it has lost.
func First(ctx Context, of ...Awaitable) (int, error) {
	ready, err := FirstN(ctx, 1, of...)
	if err != nil {
		return -1, err
	}
	return ready[0], nil
}

// FirstN waits until at least n of its arguments are ready. It returns the indexes of all ready
// ones, in ascending order.
func FirstN(ctx Context, n int, of ...Awaitable) ([]int, error) {
	return machine.FirstN(ctx, n, waitables(of)...)
}

// All waits until all its arguments are ready, even if some fail. It returns the first error, in
// the order of the arguments.
func All(ctx Context, of ...Awaitable) error { return machine.All(ctx, waitables(of)...) }

// Go runs f as a coroutine; use it instead of the go statement. Only one coroutine runs at a time, in the same
// order on each replay. If f fails, the future has an *Error in which errors.Is and errors.As find f's error.
//
// If the workflow's function succeeds before f returns, f continues while it waits for steps,
// requests or children, for at most Options.GracePeriod. Otherwise f is abandoned.
//
// If the workflow's function fails or the run is canceled, the function's context is canceled. The run then waits
// for f's cleanup before it compensates.
func Go[T any](ctx Context, f func(Context) (T, error)) *Future[T] {
	return &Future[T]{machine.Go(ctx, f)}
}

// Await waits until cond holds. cond is called whenever the run makes progress, and may only read
// the code's variables.
func Await(ctx Context, cond func() bool) error { return machine.Await(ctx, cond) }
