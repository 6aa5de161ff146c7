package router

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// inbox buffers the state machine's change notifications (notes) and the results of proposed operations, until the
// dispatcher takes them. It is unbounded, so senders never wait.
type inbox struct {
	wake     chan struct{}
	changing *atomic.Bool // points to Router.changing

	mu    sync.Mutex
	notes []any
	// early holds the notifications that arrived before the method begin was called.
	early []batch
	begun bool
	after uint64 // the Raft index up to which the dispatcher has loaded the state, and needs no notifications
	// changes counts the subscription changes that the dispatcher has not loaded yet.
	changes int
}

// batch holds the change notifications from several Raft entries. The field index identifies the last of these entries.
type batch struct {
	index uint64
	notes []any
}

// outcome holds the callback to run when a proposed operation has ended. The dispatcher's goroutine runs it after the
// notifications from all earlier Raft entries. If the operation failed, the callback waits for the next tick.
type outcome struct {
	failed bool
	then   func()
}

// put adds the change notifications from applied Raft entries. The argument index identifies the last of these entries.
func (b *inbox) put(index uint64, notes []any) {
	b.mu.Lock()
	switch {
	case !b.begun:
		b.early = append(b.early, batch{index, slices.Clone(notes)})
	case index > b.after:
		b.append(notes)
	}
	b.changing.Store(false) // The flag is no longer needed, because b.changes now counts any subscription change.
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

func (b *inbox) add(o outcome) {
	b.mu.Lock()
	b.notes = append(b.notes, o)
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// begin tells the inbox the Raft index at which the dispatcher loads the state. The inbox drops the notifications up to
// that index, because the state includes their changes. It keeps later notifications, which may have arrived already.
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
