package event

import "strings"

// NamesOrigin reports whether the extension edriorigin has the form that the server gives it:
// CLUSTER:POSITION. Such an extension would pass for the server's word, so JSON neither reads nor shows
// it, nor the extension edriroute beside it. Otherwise both are ordinary extensions.
func (e *Event) NamesOrigin() bool {
	v, ok := e.Extensions[AttrOrigin]
	if !ok {
		return false
	}
	cluster, position, _ := strings.Cut(v.String(), ":")
	_, err := ParseEpoch(cluster)
	return err == nil && position != "" && strings.Trim(position, "0123456789") == ""
}

// dropOrigin removes the server's attributes of a copy from an event that was read from JSON.
func (e *Event) dropOrigin() {
	if !e.NamesOrigin() {
		return
	}
	delete(e.Extensions, AttrOrigin)
	delete(e.Extensions, AttrRoute)
	if len(e.Extensions) == 0 {
		e.Extensions = nil
	}
}
