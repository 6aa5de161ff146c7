package workflows

import (
	"fmt"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
)

// Future is the result of an operation that may not have finished yet.
type Future[T any] struct{ o *op }

// Get waits for the result. An error is an *Error, even if ctx is canceled first.
func (f *Future[T]) Get(ctx Context) (T, error) {
	return f.get(ctx.s, f.o.m.enter())
}

// get implements Get. The caller has already checked that it runs on the coroutine co.
func (f *Future[T]) get(s *scope, co *coroutine) (T, error) {
	var result T
	o := f.o
	if !o.isReady() {
		if co.readOnly {
			panic("a query or a validator must not change the run, nor wait")
		}
		if o.m.skipsWait(o) {
			co.unwinds = true
			return result, o.m.unwinding.skippedError()
		}
		f.beginWait()
		co.park(func() bool { return o.isReady() || s.isOver() && o.outlastsWait() })
		f.endWait()
	}
	if !o.isReady() {
		return result, s.err
	}
	if o.unreadSignal != "" && !co.readOnly {
		o.unreadSignal = ""
	}
	if o.err != nil {
		o.readError()
		return result, o.err
	}
	if o.value != nil {
		return o.value.(T), nil
	}
	if err := decode(o.result, &result); err != nil {
		o.m.co.leaveIfAbandoned()
		// The result comes from the history, but no code has read it before. An earlier deploy may have
		// written it with another type, so pause the run.
		if o.replayed && o.m.call.live && o.m.hashed() && !co.readOnly {
			o.m.pauseByValue(undecodable("result of "+o.name, err).Message)
		}
		return result, o.m.cannotDecode(foreign.OfOther, "result of "+o.name, err)
	}
	return result, nil
}

// Ready reports whether Get would not wait.
func (f *Future[T]) Ready() bool {
	if !f.o.m.enter().readOnly {
		f.o.awaited = true // polling, for example in a condition of Await, counts as waiting
		f.o.unreadSignal = ""
	}
	return f.o.isReady()
}

func (f *Future[T]) ready() bool { return f.o.isReady() }

func (f *Future[T]) failure() error {
	f.o.readError()
	return f.o.err
}

func (f *Future[T]) beginWait() {
	f.o.awaited, f.o.lostRace, f.o.givenUp = true, false, false
}

func (f *Future[T]) endWait() {
	f.o.lostRace = !f.o.done
	f.o.givenUp = f.o.lostRace && f.o.scope.err == nil
}

// contender is an Awaitable that tracks when code waits for it. So an operation that loses a race, as in
// First, is not reported as unfinished work.
type contender interface {
	beginWait()
	endWait()
}

func eachContender(of []Awaitable, f func(contender)) {
	for _, a := range of {
		if c, ok := a.(contender); ok {
			f(c)
		}
	}
}

// Awaitable is a Future or a Channel.
type Awaitable interface {
	ready() bool
	failure() error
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
	m := ctx.s.m
	co := m.enterChanging()
	if n > len(of) {
		panic(fmt.Sprintf("waits for %d of %d", n, len(of)))
	}
	eachContender(of, contender.beginWait)
	enough := func() bool {
		found := 0
		for _, a := range of {
			if found >= n {
				break
			}
			if a.ready() {
				found++
			}
		}
		return found >= n
	}
	if !enough() {
		s := ctx.s
		co.signals = signalsOf(of)
		co.park(func() bool { return s.isOver() || enough() })
		co.signals = nil
		if !enough() {
			eachContender(of, contender.endWait)
			return nil, s.err
		}
	}
	eachContender(of, contender.endWait)
	ready := make([]int, 0, n)
	for i, a := range of {
		if a.ready() {
			ready = append(ready, i)
		}
	}
	return ready, nil
}

// All waits until all its arguments are ready, even if some fail. It returns the first error, in
// the order of the arguments.
func All(ctx Context, of ...Awaitable) error {
	if _, err := FirstN(ctx, len(of), of...); err != nil {
		return err
	}
	var first error
	for _, a := range slices.Backward(of) { // visit all, so that every error counts as read
		if err := a.failure(); err != nil {
			first = err
		}
	}
	return first
}

// Await waits until cond holds. cond is called whenever the run makes progress, and may only read
// the code's variables.
func Await(ctx Context, cond func() bool) error {
	co := ctx.s.m.enterChanging()
	defer func() { co.poll = false }()
	for first := true; !cond(); first = false {
		ctx.s.m.co.leaveIfAbandoned()
		if ctx.s.isOver() {
			return ctx.s.err
		}
		co.poll, co.idle = true, !first
		co.park(nil)
	}
	return nil
}

// Go runs f as a coroutine; use it instead of the go statement. Only one coroutine runs at a time, in the same
// order on each replay. If f fails, the future has an *Error in which errors.Is and errors.As find f's error.
//
// If the workflow's function succeeds before f returns, f continues while it waits for steps,
// requests or children, for at most Options.GracePeriod. Otherwise f is abandoned.
//
// If the workflow's function fails or the run is canceled, the function's context is canceled. The run then waits
// for f's cleanup before it compensates.
func Go[T any](ctx Context, f func(Context) (T, error)) *Future[T] {
	m := ctx.s.m
	m.enterChanging()
	o := &op{m: m, scope: ctx.s, kind: opLocal, name: "coroutine", branch: m.currentBranch()}
	m.co.spawn(func() {
		m.co.current.branch = o
		value, err := f(ctx)
		m.co.leaveIfAbandoned()
		if err != nil {
			m.unfinished.passOn(o, err)
			failure := run.CoroutineError(err, m)
			m.noteBranchFailure(o, failure)
			o.resolve(nil, failure)
			return
		}
		m.noteLateReceiver(o)
		o.value = value
		o.resolve(nil, nil)
	})
	return &Future[T]{o}
}
