package gateway

import (
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"

	"github.com/edri-io/edri/event"
)

// parseSocket reads the types that the clients of a socket may send. Each type gets a route of its own,
// which completeSocket finishes.
func (l *loader) parseSocket(r reader, made *route, m member) {
	made.socket = map[string]*route{}
	for _, name := range r.texts(m) {
		switch t := l.site.typeOf(name); {
		case t.checks == nil:
			r.fault(m.line, "socket: %s must be in %s, which says whether it is a request or a notification", name, typesFile)
		case t.checks.Kind() == event.KindRequest:
			made.socket[name] = &route{request: t}
		case t.checks.Kind() == event.KindNotification:
			made.socket[name] = &route{notify: t}
		default:
			r.fault(m.line, "socket: %s is a %s in %s, not a request or a notification", name, t.checks.Kind(), typesFile)
		}
	}
}

// completeSocket gives the routes of the messages the options of the socket. The placeholders of events
// that the path and from lack come from the query. They are the same for all messages, as those of the path are.
func (rt *route) completeSocket() {
	if rt.events != nil {
		for _, name := range rt.events.names {
			if !slices.Contains(rt.ownNames(), name) {
				rt.from = append(rt.from, source{field: name, kind: "query", name: name})
			}
		}
	}
	for _, m := range rt.socket {
		m.line, m.method, m.path, m.wildcards = rt.line, http.MethodPost, rt.path, rt.wildcards
		m.stream, m.from = rt.stream, rt.from
	}
}

// socketFaults returns where a socket does not fit its types. A type need not have all fields of the path.
func (rt *route) socketFaults() (faults []string) {
	for _, name := range slices.Sorted(maps.Keys(rt.socket)) {
		t := rt.socket[name].sends()
		for _, s := range rt.from {
			if s.isCredential() && t.takes(s.field) && !t.isUnrecorded() {
				faults = append(faults, fmt.Sprintf("the header %s would put credentials into the history; let a guard read it", s.name))
			}
		}
		if rt.stream == nil {
			continue
		}
		for _, field := range rt.stream.names {
			if !slices.Contains(rt.ownNames(), field) && !t.takes(field) {
				faults = append(faults, fmt.Sprintf("{%s} must be in the path, under from, or a field of %s", field, name))
			}
		}
	}
	return slices.Compact(faults)
}

// ownQuery returns the parameters of a socket's URL that are fields of its messages.
func (rt *route) ownQuery(r *http.Request) string {
	own, all := url.Values{}, r.URL.Query()
	for _, s := range rt.from {
		if s.kind == "query" {
			own[s.name] = all[s.name]
		}
	}
	return own.Encode()
}

// sends returns the type of the route's event, or nil.
func (rt *route) sends() *eventType {
	switch {
	case rt.request != nil:
		return rt.request
	case rt.tunnel != nil:
		return rt.tunnel
	}
	return rt.notify
}

// takesWebSocket reports whether a client may upgrade the route's request. The route may be nil.
func (rt *route) takesWebSocket() bool { return rt != nil && (rt.socket != nil || rt.tunnel != nil) }

// routeOf returns the route that matches a request, or nil.
func (s *served) routeOf(r *http.Request) *route {
	_, pattern := s.mux.Handler(r)
	return s.routes[pattern]
}
