package machine

import (
	"cmp"
	"time"

	"github.com/edri-io/edri/internal/format/run"
)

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
		if len(batch) > 0 && Decode(c.m.inbox.unread[c.index()].Input, new(T)) != nil {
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
