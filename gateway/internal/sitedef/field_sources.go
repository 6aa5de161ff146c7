package sitedef

import (
	"encoding/json"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
)

// Source is an entry of from: a field that the gateway fills in.
type Source struct {
	field      string
	Kind, Name string // header NAME, cookie NAME, query NAME, user or user FIELD
	Fallback   string // if the query has no value; empty: none
}

func parseSources(r reader, of member) []Source {
	var list []Source
	for _, m := range r.members(of.value) {
		words := strings.Fields(r.text(m))
		s := Source{field: m.name}
		switch {
		case len(words) == 1 && words[0] == "user":
			s.Kind, s.Name = "user", "user" // which is the field with the name
		case len(words) == 2 && slices.Contains([]string{"header", "cookie", "query", "user"}, words[0]):
			s.Kind, s.Name = words[0], words[1]
		case len(words) == 4 && words[0] == "query" && words[2] == "or":
			s.Kind, s.Name, s.Fallback = words[0], words[1], words[3]
		default:
			r.fault(m.line, "from: %s must be header NAME, cookie NAME, query NAME, query NAME or DEFAULT, user or user FIELD", m.name)
		}
		if s.Kind == "header" && headers.IsOwn(s.Name) {
			r.fault(m.line, "from: %s: the gateway ignores request headers that begin with Edri-", m.name)
		}
		list = append(list, s)
	}
	return list
}

// isCredential reports whether the source is a header that carries credentials.
func (s Source) isCredential() bool {
	return s.Kind == "header" && slices.Contains([]string{"Authorization", "Proxy-Authorization", "Cookie"}, http.CanonicalHeaderKey(s.Name))
}

// Of returns the field of a request; false: it does not have it.
func (s Source) Of(r *http.Request, user map[string]json.RawMessage) (eventdata.Field, bool) {
	switch s.Kind {
	case "header":
		values := r.Header.Values(s.Name)
		if strings.EqualFold(s.Name, "Host") { // net/http removes it from the headers
			values = []string{r.Host}
		}
		return eventdata.Field{Texts: values}, len(values) > 0
	case "query": // completeSocket makes such sources too
		values := r.URL.Query()[s.Name]
		if s.Fallback != "" && strings.Join(values, "") == "" {
			values = []string{s.Fallback}
		}
		return eventdata.Field{Texts: values, InPath: true}, len(values) == 1
	case "cookie":
		value, ok := headers.CookiesOf(r)[s.Name]
		return eventdata.Field{Texts: []string{value}}, ok
	}
	value, ok := user[s.Name]
	return eventdata.Field{Value: value}, ok
}

// OwnNames returns the fields that the query and the body cannot set: those of the path and of from.
func (rt *Route) OwnNames() []string {
	names := slices.Clone(rt.Wildcards)
	for _, s := range rt.From {
		names = append(names, s.field)
	}
	return names
}

// OwnFields returns the fields of the path, and those that the route takes from elsewhere.
func (rt *Route) OwnFields(r *http.Request, user map[string]json.RawMessage) eventdata.Fields {
	own := eventdata.Fields{}
	for _, name := range rt.Wildcards {
		own[name] = eventdata.Field{Texts: []string{r.PathValue(name)}, InPath: true}
	}
	for _, s := range rt.From {
		if f, ok := s.Of(r, user); ok {
			own[s.field] = f
		}
	}
	return own
}

// Uses reports whether the route or one of its types names a field.
func (rt *Route) Uses(name string) bool {
	return name == headers.IdempotencyKey || rt.Sends().Declares(name) ||
		rt.Stream != nil && slices.Contains(rt.Stream.names, name) ||
		slices.ContainsFunc(rt.With, func(r Read) bool { return r.Request.Declares(name) })
}

// OwnQuery returns the parameters of a socket's URL that are fields of its messages.
func (rt *Route) OwnQuery(r *http.Request) string {
	own, all := url.Values{}, r.URL.Query()
	for _, s := range rt.From {
		if s.Kind == "query" {
			own[s.Name] = all[s.Name]
		}
	}
	return own.Encode()
}

// QueryOf returns the query of the route's page. It is made of the fields and not of the URL, because
// clients with the same fields share cached pages. A write's fields may be secret, so only its stray
// fields count.
func (rt *Route) QueryOf(given eventdata.Fields, isRead bool) url.Values {
	query, own := url.Values{}, rt.OwnNames()
	for name, f := range given {
		if (isRead || f.Stray) && !slices.Contains(own, name) {
			query[name] = f.Texts
		}
	}
	for _, s := range rt.From {
		if text := given.Text(s.field); s.Kind == "query" && text != s.Fallback {
			query.Set(s.Name, text)
		}
	}
	return query
}
