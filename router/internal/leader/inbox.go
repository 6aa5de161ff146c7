package leader

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/router/internal/note"
)

// inbox is the dispatcher's queue of incoming messages. They are the state machine's change notifications, and the
// results of proposed operations. The queue is unbounded, so senders never wait.
type inbox struct {
	wake     chan struct{}
	changing *atomic.Bool // see newInbox

	mu    sync.Mutex
	notes []any
	// These notifications arrived before the dispatcher began to load the state; see inbox.begin.
	early []batch
	begun bool
	after uint64 // the Raft index up to which the dispatcher has loaded the state, and needs no notifications
	// This is the number of subscription changes that the dispatcher has not loaded yet.
	changes int
}

// batch holds the change notifications from several Raft entries, with the Raft index of the last entry.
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

// put queues change notifications for the dispatcher. It takes the index of the last Raft entry that they cover.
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

// add queues the result of a proposed operation.
func (b *inbox) add(o outcome) {
	b.mu.Lock()
	b.notes = append(b.notes, o)
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// begin records the Raft index at which the dispatcher loads the state. Notifications up to that index are dropped,
// because the loaded state includes their changes. Later notifications stay queued, even if they arrived before this
// call.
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
		if _, ok := n.(note.Subscription); ok {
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

// take removes and returns all messages.
func (b *inbox) take() []any {
	b.mu.Lock()
	defer b.mu.Unlock()
	notes := b.notes
	b.notes = nil
	return notes
}

// newInbox returns an empty inbox. The caller sets the flag (changing) just before readers can see a change to a
// subscription. The inbox clears it when the notification has arrived.
func newInbox(changing *atomic.Bool) *inbox {
	return &inbox{wake: make(chan struct{}, 1), changing: changing}
}

// signal wakes the dispatcher.
func (b *inbox) signal() { wakeup.Send(b.wake) }

// signaled returns the channel on which the dispatcher waits.
func (b *inbox) signaled() <-chan struct{} { return b.wake }

// isChanging reports whether a change to a subscription is visible, and its notification has not arrived yet.
func (b *inbox) isChanging() bool { return b.changing.Load() }

// isEmpty reports whether there is no message to take.
func (b *inbox) isEmpty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.notes) == 0
}
