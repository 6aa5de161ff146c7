package sitedef

import (
	"fmt"
	"maps"
	"net/http"
	"slices"

	"github.com/edri-io/edri/event"
)

// parseSocket reads the types that the clients of a socket may send. Each type gets a route of its own,
// which completeSocket finishes.
func (l *loader) parseSocket(r reader, made *Route, m member) {
	made.Socket = map[string]*Route{}
	for _, name := range r.texts(m) {
		switch t := l.site.TypeOf(name); {
		case t.Checks == nil:
			r.fault(m.line, "socket: %s must be in %s, which says whether it is a request or a notification", name, TypesFile)
		case t.Checks.Kind() == event.KindRequest:
			made.Socket[name] = &Route{Request: t}
		case t.Checks.Kind() == event.KindNotification:
			made.Socket[name] = &Route{Notify: t}
		default:
			r.fault(m.line, "socket: %s is a %s in %s, not a request or a notification", name, t.Checks.Kind(), TypesFile)
		}
	}
}

// completeSocket gives the routes of the messages the options of the socket. The placeholders of events
// that the path and from lack come from the query. They are the same for all messages, as those of the path are.
func (rt *Route) completeSocket() {
	if rt.Events != nil {
		for _, name := range rt.Events.names {
			if !slices.Contains(rt.OwnNames(), name) {
				rt.From = append(rt.From, Source{field: name, Kind: "query", Name: name})
			}
		}
	}
	for _, m := range rt.Socket {
		m.line, m.Method, m.Path, m.Wildcards = rt.line, http.MethodPost, rt.Path, rt.Wildcards
		m.Stream, m.From = rt.Stream, rt.From
	}
}

// socketFaults returns where a socket does not fit its types. A type need not have all fields of the path.
func (rt *Route) socketFaults() (faults []string) {
	for _, name := range slices.Sorted(maps.Keys(rt.Socket)) {
		t := rt.Socket[name].Sends()
		for _, s := range rt.From {
			if s.isCredential() && t.Takes(s.field) && !t.IsUnrecorded() {
				faults = append(faults, fmt.Sprintf("the header %s would put credentials into the history; let a guard read it", s.Name))
			}
		}
		if rt.Stream == nil {
			continue
		}
		for _, field := range rt.Stream.names {
			if !slices.Contains(rt.OwnNames(), field) && !t.Takes(field) {
				faults = append(faults, fmt.Sprintf("{%s} must be in the path, under from, or a field of %s", field, name))
			}
		}
	}
	return slices.Compact(faults)
}
