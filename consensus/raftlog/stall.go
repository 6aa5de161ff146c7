package raftlog

import (
	"fmt"
	"sync"
	"time"
)

// task is a kind of disk operation that may stall. At most one operation of each kind runs at a time.
type task int

const (
	storing task = iota // a change of the log
	syncing             // the background sync after Write
	tasks
)

// stallWatch detects a write that hangs. A leader whose log write hangs keeps sending heartbeats, so nothing commits
// and no other node is elected. Exiting the process lets another node take over.
type stallWatch struct {
	after   time.Duration
	leading func() bool
	fatal   func(error) error

	stop chan struct{}
	done chan struct{}

	mu    sync.Mutex
	since [tasks]time.Time // when each running task began; zero if it is not running
	begun chan struct{}    // closed when the next task begins; nil if nothing waits for that
}

func startStallWatch(after time.Duration, leading func() bool, fatal func(error) error) *stallWatch {
	w := &stallWatch{after: after, leading: leading, fatal: fatal,
		stop: make(chan struct{}), done: make(chan struct{})}
	go w.run()
	return w
}

// begin records that a disk operation starts, so that a hang can be detected.
func (w *stallWatch) begin(what task) { w.mark(what, time.Now()) }

// end records that a disk operation has finished.
func (w *stallWatch) end(what task) { w.mark(what, time.Time{}) }

func (w *stallWatch) mark(what task, since time.Time) {
	if w == nil {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.since[what] = since
	if w.begun != nil && !since.IsZero() {
		close(w.begun)
		w.begun = nil
	}
}

// idle returns a channel that is closed when the next disk operation begins. It returns nil if an operation is running.
func (w *stallWatch) idle() <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.since != [tasks]time.Time{} {
		return nil
	}
	if w.begun == nil {
		w.begun = make(chan struct{})
	}
	return w.begun
}

// stalled returns how long the oldest running disk operation has taken so far.
func (w *stallWatch) stalled() (longest time.Duration) {
	if w == nil {
		return 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, since := range w.since {
		if !since.IsZero() {
			longest = max(longest, time.Since(since))
		}
	}
	return longest
}

// run looks for a hanging disk operation. It checks eight times within each timeout period (w.after). It asks whether
// the node leads only after an operation has reached that timeout.
func (w *stallWatch) run() {
	defer close(w.done)
	interval := w.after / 8
	tick := time.NewTicker(interval)
	defer tick.Stop()
	last := time.Now()
	for {
		if begun := w.idle(); begun != nil {
			select {
			case <-w.stop:
				return
			case <-begun:
				last = time.Now()
				tick.Reset(interval)
			}
		}
		select {
		case <-w.stop:
			return
		case <-tick.C:
			now := time.Now()
			if late := now.Sub(last) - interval; late > interval {
				w.discountSuspension(late, now)
			}
			last = now
			stalled := w.stalled()
			if stalled < w.after || !w.leading() {
				continue
			}
			_ = w.fatal(fmt.Errorf("%w: for %s", ErrStalled, stalled.Round(time.Millisecond)))
			return
		}
	}
}

// discountSuspension keeps a suspended process or machine from looking like a hanging disk. The caller passes the time
// for which the watching goroutine itself did not run. That time is subtracted from the duration of all running disk
// operations.
func (w *stallWatch) discountSuspension(late time.Duration, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for i, since := range w.since {
		if since.IsZero() {
			continue
		}
		if w.since[i] = since.Add(late); w.since[i].After(now) {
			w.since[i] = now // the task began after the process resumed
		}
	}
}

func (w *stallWatch) close() {
	if w == nil {
		return
	}
	close(w.stop)
	<-w.done
}
