package inbox

import (
	"slices"
	"sync"
	"sync/atomic"

	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/router/internal/note"
)

// Inbox is the dispatcher's queue of incoming messages. They are the state machine's change notifications, and the
// results of proposed operations. The queue is unbounded, so senders never wait.
type Inbox struct {
	wake     chan struct{}
	changing *atomic.Bool // see New

	mu    sync.Mutex
	notes []any
	// These notifications arrived before the dispatcher began to load the state; see Begin.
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

// Outcome holds the callback to run when a proposed operation has ended. The dispatcher's goroutine runs it after the
// notifications from all earlier Raft entries. If the operation failed, the callback waits for the next tick.
type Outcome struct {
	Failed bool
	Then   func()
}

// Put queues change notifications for the dispatcher. It takes the index of the last Raft entry that they cover.
func (b *Inbox) Put(index uint64, notes []any) {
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

// Add queues the result of a proposed operation.
func (b *Inbox) Add(o Outcome) {
	b.mu.Lock()
	b.notes = append(b.notes, o)
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// Begin records the Raft index at which the dispatcher loads the state. Notifications up to that index are dropped,
// because the loaded state includes their changes. Later notifications stay queued, even if they arrived before this
// call.
func (b *Inbox) Begin(index uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.early {
		if e.index > index {
			b.append(e.notes)
		}
	}
	b.early, b.begun, b.after = nil, true, index
}

func (b *Inbox) append(notes []any) {
	b.notes = append(b.notes, notes...)
	for _, n := range notes {
		if _, ok := n.(note.Subscription); ok {
			b.changes++
		}
	}
}

// Changed records that the dispatcher has loaded one subscription change.
func (b *Inbox) Changed() {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.changes--
}

// Behind reports whether the dispatcher has subscription changes left to load. A client may already know that its
// change is committed.
func (b *Inbox) Behind() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.changes > 0 || b.changing.Load()
}

// Take removes and returns all messages.
func (b *Inbox) Take() []any {
	b.mu.Lock()
	defer b.mu.Unlock()
	notes := b.notes
	b.notes = nil
	return notes
}

// New returns an empty inbox. The caller sets the flag (changing) just before readers can see a change to a
// subscription. The inbox clears it when the notification has arrived.
func New(changing *atomic.Bool) *Inbox {
	return &Inbox{wake: make(chan struct{}, 1), changing: changing}
}

// Signal wakes the dispatcher.
func (b *Inbox) Signal() { wakeup.Send(b.wake) }

// Signaled returns the channel on which the dispatcher waits.
func (b *Inbox) Signaled() <-chan struct{} { return b.wake }

// IsChanging reports whether a change to a subscription is visible, and its notification has not arrived yet.
func (b *Inbox) IsChanging() bool { return b.changing.Load() }

// IsEmpty reports whether there is no message to take.
func (b *Inbox) IsEmpty() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.notes) == 0
}
