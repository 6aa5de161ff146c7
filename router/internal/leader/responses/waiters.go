package responses

import (
	"sync"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
)

// Waiters holds the callers on this node that wait until a request is answered or expires. They wake when this node
// applies that change, whichever node is the leader.
type Waiters struct {
	mu sync.Mutex
	at map[event.Position][]chan struct{}
}

// Wake wakes the callers whose requests have ended, according to the state machine's notifications.
func (w *Waiters) Wake(notes []any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.at) == 0 {
		return
	}
	for _, n := range notes {
		if n, ok := n.(note.Request); ok {
			for _, c := range w.at[n.Position] {
				close(c)
			}
			delete(w.at, n.Position)
		}
	}
}

// WakeAll wakes all waiting callers, so that each checks the state of its request again.
func (w *Waiters) WakeAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, list := range w.at {
		for _, c := range list {
			close(c)
		}
	}
	clear(w.at)
}

// Watch returns a channel that is closed when a request ends, and a function that ends
// the wait for it.
func (w *Waiters) Watch(p event.Position) (changed <-chan struct{}, stop func()) {
	c := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.at == nil {
		w.at = map[event.Position][]chan struct{}{}
	}
	w.at[p] = append(w.at[p], c)
	return c, func() { w.forget(p, c) }
}

func (w *Waiters) forget(p event.Position, c chan struct{}) {
	w.mu.Lock()
	defer w.mu.Unlock()
	list := w.at[p]
	for i := range list {
		if list[i] == c {
			list = append(list[:i:i], list[i+1:]...)
			break
		}
	}
	w.at[p] = list
	if len(list) == 0 {
		delete(w.at, p)
	}
}
