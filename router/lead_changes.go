package router

import "github.com/edri-io/edri/internal/forward"

// NextChange returns a value that signals when this node next applies a change to any subscription. Call it before you
// read the subscriptions, so that you miss no change. Installing a Raft snapshot also counts as a change, with Stamp 0.
func (r *Router) NextChange() *forward.Change {
	for {
		if c := r.change.Load(); c != nil {
			return c
		}
		r.change.CompareAndSwap(nil, &forward.Change{Done: make(chan struct{})})
	}
}

func (r *Router) tellChange(notes []any) {
	if r.change.Load() == nil {
		return
	}
	for _, n := range notes {
		if n, ok := n.(noteSubscription); ok {
			r.endChange(n.stamp)
			return
		}
	}
}

func (r *Router) endChange(stamp int64) {
	if c := r.change.Swap(nil); c != nil {
		c.Stamp = stamp
		close(c.Done)
	}
}
