package machine

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// Await implements workflows.Await.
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

// Wait waits for an operation's result. The caller has already checked that it runs on a coroutine.
func Wait[T any](ctx Context, o *Op) (T, error) {
	var result T
	s, co := ctx.s, o.m.co.current
	if !o.isReady() {
		if co.readOnly {
			panic("a query or a validator must not change the run, nor wait")
		}
		if o.m.unwinding.skipsWait(o) {
			co.unwinds = true
			return result, o.m.unwinding.skippedError()
		}
		o.beginWait()
		co.park(func() bool { return o.isReady() || s.isOver() && o.outlastsWait() })
		o.endWait()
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
	if err := jsonvalue.Decode(o.result, &result); err != nil {
		o.m.co.leaveIfAbandoned()
		// The result comes from the history, but no code has read it before. An earlier deploy may have
		// written it with another type, so pause the run.
		if o.replayed && o.m.call.live && o.m.rules.hashed() && !co.readOnly {
			o.m.outcome.pauseByValue(jsonvalue.Undecodable("result of "+o.name, err).Message)
		}
		return result, o.m.values.cannotDecode(foreign.OfOther, "result of "+o.name, err)
	}
	return result, nil
}

// Get implements Future.Get.
func Get[T any](ctx Context, o *Op) (T, error) {
	o.m.enter()
	return Wait[T](ctx, o)
}

// Ready implements Future.Ready.
func (o *Op) Ready() bool {
	if !o.m.enter().readOnly {
		o.awaited = true // polling, for example in a condition of Await, counts as waiting
		o.unreadSignal = ""
	}
	return o.isReady()
}

func (o *Op) beginWait() {
	o.awaited, o.lostRace, o.givenUp = true, false, false
}

func (o *Op) endWait() {
	o.lostRace = !o.done
	o.givenUp = o.lostRace && o.scope.err == nil
}

// Waitable is an operation, or else the signals with one name.
type Waitable struct {
	o       *Op
	signals Channel[struct{}]
}

// Waitable returns the operation in the form that FirstN and All take.
func (o *Op) Waitable() Waitable { return Waitable{o: o} }

func (w Waitable) ready() bool {
	if w.o == nil {
		return w.signals.ready()
	}
	return w.o.isReady()
}

// eachOp calls f for the operations in a list. They track when code waits for them, so that an operation that loses a
// race is not reported as unfinished work.
func eachOp(of []Waitable, f func(*Op)) {
	for _, w := range of {
		if w.o != nil {
			f(w.o)
		}
	}
}

// signalsOf returns the names of the signals in a list.
func signalsOf(of []Waitable) (names []string) {
	for _, w := range of {
		if w.o == nil {
			names = append(names, w.signals.name)
		}
	}
	return names
}

// FirstN implements workflows.FirstN.
func FirstN(ctx Context, n int, of ...Waitable) ([]int, error) {
	m := ctx.s.m
	co := m.enterChanging()
	if n > len(of) {
		panic(fmt.Sprintf("waits for %d of %d", n, len(of)))
	}
	eachOp(of, (*Op).beginWait)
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
			eachOp(of, (*Op).endWait)
			return nil, s.err
		}
	}
	eachOp(of, (*Op).endWait)
	ready := make([]int, 0, n)
	for i, a := range of {
		if a.ready() {
			ready = append(ready, i)
		}
	}
	return ready, nil
}

// All implements workflows.All.
func All(ctx Context, of ...Waitable) error {
	if _, err := FirstN(ctx, len(of), of...); err != nil {
		return err
	}
	var first error
	for _, a := range slices.Backward(of) { // visit all, so that every error counts as read
		if a.o != nil {
			a.o.readError()
			first = cmp.Or(a.o.err, first)
		}
	}
	return first
}

// Go implements workflows.Go.
func Go[T any](ctx Context, f func(Context) (T, error)) *Op {
	m := ctx.s.m
	m.enterChanging()
	o := &Op{m: m, scope: ctx.s, kind: opLocal, name: "coroutine", branch: m.co.currentBranch()}
	m.co.spawn(func() {
		m.co.current.branch = o
		value, err := f(ctx)
		m.co.leaveIfAbandoned()
		if err != nil {
			m.unfinished.passOn(o, err)
			failure := run.CoroutineError(err, m)
			m.unfinished.noteBranchFailure(o, failure)
			o.resolve(nil, failure)
			return
		}
		m.unfinished.noteLateReceiver(o)
		o.value = value
		o.resolve(nil, nil)
	})
	return o
}
