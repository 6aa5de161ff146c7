package inbox

import (
	"slices"
	"sync"

	"github.com/edri-io/edri/internal/base/wakeup"
)

// Inbox collects a state machine's notes for a loop that has the earlier rows of the state in
// memory. The goroutine that applies never waits for the loop: the inbox holds all notes
// since the last Take.
type Inbox struct {
	wake chan struct{}

	mu    sync.Mutex
	notes []any
	// early are the batches that came before Begin.
	early []noted
	begun bool
	after uint64 // the loop knows the changes up to this index already
}

// noted has the notes of a batch of entries, the last of them at index.
type noted struct {
	index uint64
	notes []any
}

// New returns an inbox that was not begun.
func New() *Inbox { return &Inbox{wake: make(chan struct{}, 1)} }

// Wake has a token when there may be something to take.
func (b *Inbox) Wake() <-chan struct{} { return b.wake }

// Put adds the notes of a batch. index is that of their last entry.
func (b *Inbox) Put(index uint64, notes []any) {
	b.mu.Lock()
	switch {
	case !b.begun:
		b.early = append(b.early, noted{index, slices.Clone(notes)})
	case index > b.after:
		b.notes = append(b.notes, notes...)
	}
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// Add adds a note of the loop's own, behind the earlier ones.
func (b *Inbox) Add(what any) {
	b.mu.Lock()
	b.notes = append(b.notes, what)
	b.mu.Unlock()
	wakeup.Send(b.wake)
}

// Begin drops the notes up to index, and no others: a view as of index shows their changes.
func (b *Inbox) Begin(index uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, e := range b.early {
		if e.index > index {
			b.notes = append(b.notes, e.notes...)
		}
	}
	b.early, b.begun, b.after = nil, true, index
}

// Take returns the notes since the last Take. Before Begin there are none.
func (b *Inbox) Take() []any {
	b.mu.Lock()
	defer b.mu.Unlock()
	notes := b.notes
	b.notes = nil
	return notes
}
