package frames

import "sync/atomic"

const (
	// MaxWindow is the large window, in bytes.
	MaxWindow   = 1 << 20
	smallWindow = 64 << 10
	// maxLargeWindows is the budget of a process: 256 MiB.
	maxLargeWindows = 256
)

// largeWindows counts the receivers of this process that grant MaxWindow.
var largeWindows atomic.Int64

// window is a receiver's share of the budget.
type window struct{ large bool }

func (w *window) bytes() int {
	if w.large {
		return MaxWindow
	}
	return smallWindow
}

// adjust takes or returns a large window. Half of the budget is only for busy receivers, so that many
// idle tunnels do not slow a transfer down.
func (w *window) adjust(busy bool) {
	limit := int64(maxLargeWindows)
	if !busy {
		limit /= 2
	}
	if !w.large && largeWindows.Load() < limit {
		w.large = true
		largeWindows.Add(1)
	}
	if largeWindows.Load() > limit {
		w.shrink()
	}
}

func (w *window) shrink() {
	if w.large {
		w.large = false
		largeWindows.Add(-1)
	}
}
