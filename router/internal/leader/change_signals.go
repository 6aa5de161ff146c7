package leader

import (
	"github.com/edri-io/edri/internal/base/wakeup"
	"github.com/edri-io/edri/internal/forward"
	"github.com/edri-io/edri/router/internal/note"
)

// NextChange returns a value that signals when this node next applies a change to any subscription. Call it before you
// read the subscriptions, so that you miss no change. Installing a Raft snapshot also counts as a change, with Stamp 0.
func (r *Leader) NextChange() *forward.Change {
	for {
		if c := r.change.Load(); c != nil {
			return c
		}
		r.change.CompareAndSwap(nil, &forward.Change{Done: make(chan struct{})})
	}
}

func (r *Leader) tellChange(notes []any) {
	if r.change.Load() == nil {
		return
	}
	for _, n := range notes {
		if n, ok := n.(note.Subscription); ok {
			r.endChange(n.Stamp)
			return
		}
	}
}

func (r *Leader) endChange(stamp int64) {
	if c := r.change.Swap(nil); c != nil {
		c.Stamp = stamp
		close(c.Done)
	}
}

// TargetsChanged returns a channel that receives a value when the result of Targets may have changed. Only one
// goroutine may receive from it.
func (r *Leader) TargetsChanged() <-chan struct{} { return r.targets }

func (r *Leader) tellTargets() {
	wakeup.Send(r.targets)
}
