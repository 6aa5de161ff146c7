package registry

import "github.com/edri-io/edri/event"

// IsUnrecorded reports whether requests of a type stay out of the history. A nil Registry has no types.
func (r *Registry) IsUnrecorded(typ string) bool {
	if r == nil {
		return false
	}
	registered, there := r.known.Load().types[typ]
	if !there {
		return false
	}
	t, err := registered.get()
	return err == nil && !t.Recorded()
}

// CheckUnrecorded returns why an encoded request that is not recorded, or the response to one, does not
// fit its type.
func (r *Registry) CheckUnrecorded(encoded []byte) *event.Error {
	if r == nil {
		return nil
	}
	return r.known.Load().checkAs(encoded, false)
}

// Kind returns the kind of a type's events. It is empty if the type is not registered, or if this version
// cannot read the type.
func (r *Registry) Kind(typ string) string {
	if r == nil {
		return ""
	}
	registered, there := r.known.Load().types[typ]
	if !there {
		return ""
	}
	t, err := registered.get()
	if err != nil {
		return ""
	}
	return t.Kind()
}
