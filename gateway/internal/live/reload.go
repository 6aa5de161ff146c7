package live

import "github.com/edri-io/edri/internal/format/sse"

// Reload has browsers load their pages again, since these have changed. Only connections of HTTP/1.1
// without TLS hear of it.
func (h *Hub) Reload() {
	for _, in := range h.allRooms() {
		r := in.base()
		r.mu.Lock()
		r.each(func(v *viewer) bool {
			if v.socket == nil {
				return true
			}
			_, _ = writeNow(v.socket, sse.AppendReset(nil, sse.ID(v.at), "changed")) // who misses it shows an old page
			h.dismiss(v)
			return false
		})
		r.mu.Unlock()
	}
}
