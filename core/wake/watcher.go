package wake

import (
	"context"
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/log"
)

const (
	// maxLook bounds the records that the watcher looks at while it holds its lock.
	maxLook = 1024
	// maxBehind bounds the records that the watcher catches up with, as after a snapshot. Beyond it the
	// readers are faster, because they use the journal's indexes.
	maxBehind = 1 << 20
)

// Node has the journal; see consensus.Node.
type Node interface {
	WaitBeyond(ctx context.Context, position event.Position) error
	View() *core.View
}

// Sleeper is a reader's place in a Watcher. The reader sets the exported fields while it is awake.
type Sleeper struct {
	Filter Filter
	// Wants, if set, decides about each record that Filter selects. It must not block or keep the record.
	Wants func(*log.Record) bool
	// Until wakes the sleeper when the journal reaches this position; 0: never.
	Until event.Position
	// Wake is called once for each sleep that Rouse does not end. It must not block.
	Wake func()

	listed clause         // in the index; nil: awake
	quiet  event.Position // while asleep: the position after which it sleeps
	err    error
}

// Quiet returns the position after which a reader that has woken continues. The error says why the node
// could not wait any longer.
func (s *Sleeper) Quiet() (event.Position, error) { return s.quiet, s.err }

// Watcher wakes the sleepers of one node.
type Watcher struct {
	node Node

	mu      sync.Mutex
	index   *index
	all     sleepers
	bounded sleepers // with Until
	// While somebody sleeps:
	stop   context.CancelFunc // ends the goroutine
	epoch  event.Epoch
	looked event.Position // no record up to here concerns a sleeper
	woken  []*Sleeper     // by the current look
	record log.Record     // the one after looked, with its names
	names  names
}

// New returns a watcher of a node's journal. It needs no closing.
func New(node Node) *Watcher {
	return &Watcher{node: node, index: newIndex(), all: sleepers{}, bounded: sleepers{}}
}

// Sleep lets a reader sleep that has read up to a position. False: the journal has grown since, and the
// reader must read again.
func (w *Watcher) Sleep(s *Sleeper, after event.Position) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.all) == 0 {
		w.startLocked(after)
	}
	if after < w.looked {
		return false
	}
	s.quiet, s.err = after, nil
	w.index.add(s)
	w.all[s] = struct{}{}
	if s.Until != 0 {
		w.bounded[s] = struct{}{}
	}
	return true
}

// Rouse ends a sleep without a call of Wake. False: the reader is awake, or Wake is about to be called.
func (w *Watcher) Rouse(s *Sleeper) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if s.listed == nil {
		return false
	}
	w.removeLocked(s)
	return true
}

func (w *Watcher) startLocked(after event.Position) {
	v := w.node.View()
	defer v.Close()
	ctx, stop := context.WithCancel(context.Background()) // ended when the last sleeper leaves
	w.stop, w.epoch, w.looked = stop, v.Epoch, min(after, v.Journal().Last())
	go w.run(ctx, w.looked)
}

func (w *Watcher) removeLocked(s *Sleeper) {
	s.quiet = max(s.quiet, w.looked)
	w.index.remove(s)
	delete(w.bounded, s)
	delete(w.all, s)
	if len(w.all) == 0 {
		w.stop()
	}
}

func (w *Watcher) run(ctx context.Context, looked event.Position) {
	for ctx.Err() == nil {
		err := w.node.WaitBeyond(ctx, looked)
		w.mu.Lock()
		if ctx.Err() == nil { // else another goroutine may run by now
			w.lookLocked(err)
		}
		woken := w.woken
		w.woken, looked = nil, w.looked
		w.mu.Unlock()
		for _, s := range woken {
			s.Wake()
		}
	}
}

// lookLocked moves the sleepers that the next records concern to woken. failed is the error of the wait.
func (w *Watcher) lookLocked(failed error) {
	if failed != nil || !w.readLocked() {
		for s := range w.all {
			s.err = failed
			w.wakeLocked(s)
		}
	}
	for s := range w.bounded {
		if s.Until <= w.looked {
			w.wakeLocked(s)
		}
	}
}

// readLocked reads the next records, and reports whether it has seen all of them.
func (w *Watcher) readLocked() bool {
	v := w.node.View()
	defer v.Close()
	last := v.Journal().Last()
	if v.Epoch != w.epoch || last < w.looked || last-w.looked > maxBehind {
		return false
	}
	to := min(last, w.looked+maxLook)
	r := v.Journal().Read(log.Query{From: w.looked + 1, To: to, WithBlobChunks: true})
	for w.looked < to && len(w.all) > 0 {
		if !r.Next() {
			return false
		}
		w.record = r.Record()
		if w.record.Position != w.looked+1 {
			return false
		}
		if !w.record.IsBlobChunk() {
			w.names.read(&w.record)
			w.index.find(&w.names, w.offerLocked)
		}
		w.looked++
	}
	return true
}

// offerLocked wakes the sleepers that the record after looked concerns.
func (w *Watcher) offerLocked(set sleepers) {
	for s := range set {
		if s.quiet <= w.looked && s.Filter.matches(&w.names) && (s.Wants == nil || s.Wants(&w.record)) {
			w.wakeLocked(s)
		}
	}
}

func (w *Watcher) wakeLocked(s *Sleeper) {
	w.removeLocked(s)
	w.woken = append(w.woken, s)
}
