package leader

import (
	"context"
	"sync"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/router/internal/note"
	"github.com/edri-io/edri/router/internal/views"
)

// waiting holds the callers on this node that wait until a request is answered or expires. They wake when this node
// applies that change, whichever node is the leader.
type waiting struct {
	mu sync.Mutex
	at map[event.Position][]chan struct{}
}

// wake wakes the callers whose requests have ended, according to the state machine's notifications.
func (w *waiting) wake(notes []any) {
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

// wakeAll wakes all waiting callers, so that each checks the state of its request again.
func (w *waiting) wakeAll() {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, list := range w.at {
		for _, c := range list {
			close(c)
		}
	}
	clear(w.at)
}

// watch returns a channel that is closed when a request ends, and a function that ends
// the wait for it.
func (w *waiting) watch(p event.Position) (changed <-chan struct{}, stop func()) {
	c := make(chan struct{})
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.at == nil {
		w.at = map[event.Position][]chan struct{}{}
	}
	w.at[p] = append(w.at[p], c)
	return c, func() { w.forget(p, c) }
}

func (w *waiting) forget(p event.Position, c chan struct{}) {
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

// Viewer provides a read-only view of a node's current state.
type Viewer interface{ View() *core.View }

// Await waits until a request is answered or expires, and returns it. If ctx ends first, it returns the open request.
// It returns an *event.Error not_found if there is no such request.
func (r *Leader) Await(ctx context.Context, node Viewer, p event.Position) (views.Request, error) {
	for {
		changed, stop := r.waiting.watch(p)
		q, err := requestAt(node, p)
		if err != nil || q.State != views.RequestOpen {
			stop()
			return q, err
		}
		select {
		case <-changed:
		case <-ctx.Done():
			stop()
			return q, nil
		}
	}
}

func requestAt(node Viewer, p event.Position) (views.Request, error) {
	v := node.View()
	defer v.Close()
	q, found, err := views.RequestOf(v, p)
	if err == nil && !found {
		err = views.NoRequest(p)
	}
	return q, err
}
