package registry

import "github.com/edri-io/edri/event"

// IsKept reports whether tunnels of a type are kept. registered is false unless the type is registered as a
// tunnel. A nil Registry has no types.
func (r *Registry) IsKept(typ string) (kept, registered bool) {
	if r == nil {
		return false, false
	}
	lazy, there := r.known.Load().types[typ]
	if !there {
		return false, false
	}
	t, err := lazy.get()
	if err != nil || t.Kind() != event.KindTunnel {
		return false, false // the check of the commit refuses the event
	}
	return t.Kept(), true
}
