package machine

import (
	"cmp"
	"errors"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/run"
	"github.com/edri-io/edri/internal/format/run/unfinished"
	"github.com/edri-io/edri/internal/worker/foreign"
	"github.com/edri-io/edri/workflows/internal/jsonvalue"
)

// inbox has the signals that have arrived for a run's code.
type inbox struct {
	unread []run.SignalReceived
	taken  takenSignals

	// The parts of the machine that it uses.
	arrivals *arrivals
	call     *call
	calls    *callLog
	outcome  *outcome
	replay   *replay
	rules    *rules
	settling *settling
}

// Channel receives the signals with one name.
type Channel[T any] struct {
	m    *Machine
	name string
}

// OpenChannel implements workflows.Signals.
func OpenChannel[T any](ctx Context, name string) Channel[T] {
	ctx.s.m.enter()
	return Channel[T]{ctx.s.m, name}
}

func (c Channel[T]) index() int {
	return slices.IndexFunc(c.m.inbox.signals(), func(s run.SignalReceived) bool { return s.Name == c.name })
}

func (c Channel[T]) ready() bool {
	i := c.index()
	return 0 <= i && i < c.m.inbox.timely()
}

// maxAwaitedSignals limits the number of names in Advance.Signals.
const maxAwaitedSignals = 20

// awaitedSignals returns the sorted names of the signals that the workflow's code waits for.
func (m *Machine) awaitedSignals() []string {
	if m.code != nil {
		return m.code.awaits
	}
	var names []string
	for _, co := range m.co.list {
		names = append(names, co.signals...)
	}
	return shownSignals(names)
}

// maxUnreadNames limits the number of names in Advance.Unread.
const maxUnreadNames = 100

// unreadByName counts the signals that the workflow's code has not received.
func (box *inbox) unreadByName() (counts []run.SignalCount) {
	for _, s := range box.unread {
		if i := slices.IndexFunc(counts, func(c run.SignalCount) bool { return c.Name == s.Name }); i >= 0 {
			counts[i].Count++
		} else if len(counts) < maxUnreadNames {
			counts = append(counts, run.SignalCount{Name: s.Name, Count: 1})
		}
	}
	return counts
}

// shownSignals prepares names for Advance.Signals. It sorts them in place, removes duplicates and applies
// maxAwaitedSignals.
func shownSignals(names []string) []string {
	// Drop invalid names, because no such signal can arrive.
	names = slices.DeleteFunc(names, func(name string) bool { return event.CheckName("signal", name) != nil })
	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), maxAwaitedSignals)]
}

// Receive implements workflows.Channel.Receive.
func (c Channel[T]) Receive(ctx Context) (T, error) {
	s := ctx.s
	co := c.m.enterChanging()
	if !c.ready() {
		co.signals = []string{c.name}
		co.park(func() bool { return s.isOver() || c.ready() })
		co.signals = nil
	}
	if !c.ready() {
		var none T
		return none, s.err
	}
	value, _, err := c.take()
	return value, err
}

// TryReceive implements workflows.Channel.TryReceive.
func (c Channel[T]) TryReceive() (value T, ok bool, err error) {
	c.m.enterChanging()
	return c.take()
}

// ReceiveFor implements workflows.Channel.ReceiveFor.
func (c Channel[T]) ReceiveFor(ctx Context, d time.Duration) (value T, ok bool, err error) {
	c.m.enterChanging()
	if !c.ready() {
		timer := c.m.setTimer(ctx.s, d)
		if _, err := FirstN(ctx, 1, c.Waitable(), timer.Waitable()); err != nil {
			return value, false, err
		}
		if !c.ready() { // the timer has fired, or is canceled with ctx
			return value, false, timer.err
		}
		cancelTimer(timer)
	}
	return c.take()
}

// Len implements workflows.Channel.Len.
func (c Channel[T]) Len() int {
	co := c.m.enter()
	signals := c.m.inbox.signals()
	if co.poll { // a condition of Await must not yet see signals that came after a timer
		signals = signals[:c.m.inbox.timely()]
	}
	n := 0
	for _, s := range signals {
		if s.Name == c.name {
			n++
		}
	}
	return n
}

func (c Channel[T]) take() (value T, ok bool, err error) {
	i := c.index()
	if i < 0 {
		return value, false, nil
	}
	signal := c.m.inbox.unread[i]
	if c.m.code == nil { // code in another language has no coroutines here
		c.m.co.current.lastSignal = c.name
	}
	if late := i - c.m.inbox.timely(); late >= 0 {
		c.m.arrivals.late = slices.Delete(c.m.arrivals.late, late, late+1)
	}
	c.m.inbox.unread = slices.Delete(c.m.inbox.unread, i, i+1)
	c.m.inbox.taken.take(c.name)
	if err := jsonvalue.Decode(signal.Input, &value); err != nil {
		made := c.m.values.cannotDecode(foreign.OfSignal, "input of signal "+c.name, err)
		run.NotesOf(made).Signal = c.name
		return value, true, made
	}
	return value, true, nil
}

const reasonSignal = "invalid signal"

// signalDetails is the Block.Details for a signal that the workflow's code could not decode.
type signalDetails struct {
	Reason string `json:"reason"`
	Signal string `json:"signal"`
}

// pauseBySignal pauses the run if the workflow's function fails because it could not decode a signal. It
// does nothing in a replay, because a run of an older release may have ended that way.
func (m *Machine) pauseBySignal(err error) {
	e := (*run.Error)(nil)
	if errors.As(err, &e) && run.NotesOf(e).Signal != "" && !m.replay.expects() {
		m.outcome.fail(&Fault{reason: reasonSignal, details: signalDetails{e.Message, run.NotesOf(e).Signal}, err: e})
	}
}

// noteLateReceiver is called when a coroutine succeeds. If the coroutine has received a signal and lost a race, the
// workflow's code may never see the signal.
func (u *unfinishedWork) noteLateReceiver(o *Op) {
	if name := u.co.current.lastSignal; name != "" && o.lostRace {
		o.unreadSignal = name
		u.lateReceivers = append(u.lateReceivers, o)
	}
}

// reportLostSignals lists the signals of late receivers whose results the workflow's code has not read.
func (u *unfinishedWork) reportLostSignals(report *unfinishedWork) {
	for _, o := range u.lateReceivers {
		if o.lostRace && o.unreadSignal != "" {
			report.add(unfinished.SignalLostInRace, o.unreadSignal, 1)
		}
	}
}

// Waitable returns the channel in the form that FirstN and All take.
func (c Channel[T]) Waitable() Waitable { return Waitable{signals: Channel[struct{}](c)} }

const defaultBatch = 1000

// BatchOptions say when a batch of signals is complete. The first limit that is reached ends the batch. If both
// time limits are 0, the batch is complete as soon as it has a signal.
type BatchOptions struct {
	Max    int           // the largest number of signals; default 1,000
	Quiet  time.Duration // how long to wait for a further signal; 0: no such limit
	Within time.Duration // how long to wait in all, once the batch has its first signal; 0: no such limit
}

// ReceiveBatch implements workflows.Channel.ReceiveBatch.
func (c Channel[T]) ReceiveBatch(ctx Context, options BatchOptions) ([]T, error) {
	c.m.enterChanging()
	if options.Max < 0 || options.Quiet < 0 || options.Within < 0 {
		return nil, run.Invalid("batch of signal %s: Max, Quiet and Within must not be negative: %+v", c.name, options)
	}
	options.Max = cmp.Or(options.Max, defaultBatch)
	for {
		if _, err := FirstN(ctx, 1, c.Waitable()); err != nil {
			return nil, err
		}
		if err := c.awaitBatch(ctx.s, options); err != nil {
			return nil, err
		}
		if c.ready() { // else another coroutine has taken the signals
			return c.takeBatch(min(c.countTimely(), options.Max))
		}
	}
}

// countTimely returns how many of the channel's signals can wake waiting code now. It leaves out signals
// that must wait until the workflow's code has seen an earlier timer.
func (c Channel[T]) countTimely() (n int) {
	for _, s := range c.m.inbox.signals()[:c.m.inbox.timely()] {
		if s.Name == c.name {
			n++
		}
	}
	return n
}

// awaitBatch waits until a batch that has its first signal is complete.
func (c Channel[T]) awaitBatch(s *scope, options BatchOptions) error {
	if c.countTimely() >= options.Max || options.Quiet == 0 && options.Within == 0 {
		return nil
	}
	co := c.m.co.current
	within := newBatchTimer(s, options.Within)
	for {
		count := c.countTimely()
		quiet := newBatchTimer(s, options.Quiet)
		co.signals = []string{c.name}
		co.park(func() bool { return within.isOver() || quiet.isOver() || c.countTimely() != count })
		co.signals = nil
		complete := within.isOver() || quiet.isOver() || c.countTimely() >= options.Max
		err := quiet.stop()
		if complete {
			return cmp.Or(err, within.stop())
		}
	}
}

// takeBatch takes at least one signal, and at most n.
func (c Channel[T]) takeBatch(n int) ([]T, error) {
	batch := make([]T, 0, n)
	for len(batch) < n {
		if len(batch) > 0 && jsonvalue.Decode(c.m.inbox.unread[c.index()].Input, new(T)) != nil {
			break
		}
		value, _, err := c.take()
		if err != nil {
			return nil, err
		}
		batch = append(batch, value)
	}
	return batch, nil
}

// batchTimer is the timer for one time limit of a batch. o is nil if that limit is not set.
type batchTimer struct{ o *Op }

func newBatchTimer(s *scope, d time.Duration) batchTimer {
	if d == 0 {
		return batchTimer{}
	}
	return batchTimer{s.m.setTimer(s, d)}
}

// isOver reports whether the timer has fired, has failed, or was canceled with its Context.
func (t batchTimer) isOver() bool { return t.o != nil && t.o.isReady() }

// stop cancels an open timer, or returns the error of a timer that is over.
func (t batchTimer) stop() error {
	if t.isOver() {
		return t.o.err
	}
	if t.o != nil {
		cancelTimer(t.o)
	}
	return nil
}
