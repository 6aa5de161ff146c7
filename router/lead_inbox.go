package router

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// inbox buffers the notes from the apply goroutine and the outcomes of operations, until the dispatcher takes them.
// It is unbounded, so senders never wait.
type inbox struct {
	wake     chan struct{}
	changing *atomic.Bool // points to Router.changing

	mu    sync.Mutex
	notes []any
	// early are the batches that came before begin.
	early []batch
	begun bool
	after uint64 // notes up to this index are known already
	// changes counts the subscription changes that the dispatcher has not loaded yet.
	changes int
}

// batch has the notes of a batch of entries, the last of them at index.
type batch struct {
	index uint64
	notes []any
}

// outcome is the callback of an operation that ended. The dispatcher's goroutine runs it
// after the notes of all entries applied before, or, if it failed, at the next tick.
type outcome struct {
	failed bool
	then   func()
}

// put takes the notes of applied entries, the last of them at index.
func (b *inbox) put(index uint64, notes []any) {
	b.mu.Lock()
	switch {
	case !b.begun:
		b.early = append(b.early, batch{index, slices.Clone(notes)})
	case index > b.after:
		b.append(notes)
	}
	b.changing.Store(false) // From now on, b.changes counts the change.
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

func (b *inbox) add(o outcome) {
	b.mu.Lock()
	b.notes = append(b.notes, o)
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// begin drops the notes up to index, because the caller's view already includes these entries. It keeps later notes,
// which may have arrived already.
func (b *inbox) begin(index uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.early {
		if e.index > index {
			b.append(e.notes)
		}
	}
	b.early, b.begun, b.after = nil, true, index
}

func (b *inbox) append(notes []any) {
	b.notes = append(b.notes, notes...)
	for _, n := range notes {
		if _, ok := n.(noteSubscription); ok {
			b.changes++
		}
	}
}

// changed records that the dispatcher has loaded one subscription change.
func (b *inbox) changed() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.changes--
}

// behind reports whether the dispatcher has subscription changes left to load. A client may already know that its
// change is committed.
func (b *inbox) behind() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changes > 0 || b.changing.Load()
}

func (b *inbox) take() []any {
	b.mu.Lock()
	defer b.mu.Unlock()
	notes := b.notes
	b.notes = nil
	return notes
}
