package live

import "github.com/edri-io/edri/internal/base/wakeup"

// signal is a watcher that wakes a goroutine.
type signal chan struct{}

func (s signal) changed(*entry) {
	wakeup.Send(s)
}

// Notify returns a Go channel that receives after each later event of the channels, and after events may
// have been missed. Changes that come close together may be told once. Call Hub.Now before Notify, and read
// the data after it: then no change is missed. Call stop when done.
func (h *Hub) Notify(channels ...Channel) (changed <-chan struct{}, stop func()) {
	s := make(signal, 1)
	h.mu.Lock()
	defer h.mu.Unlock()
	h.cover(channels)
	h.index.add(s, channels)
	return s, func() { h.unwatch(s, channels) }
}
