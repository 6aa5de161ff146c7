package gateway

import (
	"encoding/json"
	"maps"
	"net/http"
	"slices"
	"strings"
)

const contentJSON = "application/json"

// field is a value that a request has: texts of its path, its query or a form, or else JSON.
type field struct {
	texts []string
	value json.RawMessage
	// stray marks a parameter of the query that the route does not name, such as utm_source. It never
	// fails a request.
	stray bool
	// inPath marks a part of the path. Its number must have the plain spelling, because guards decide by
	// the path: /orders/07 must not be another way to /orders/7.
	inPath bool
}

// fields are those of a request, by their names.
type fields map[string]field

func (f fields) has(name string) bool {
	_, ok := f[name]
	return ok
}

// names returns the names of the fields, sorted.
func (f fields) names() []string {
	return slices.Sorted(maps.Keys(f))
}

// text returns a field as text. It is empty for a missing field, and for an array or object in JSON.
func (f fields) text(name string) string {
	v := f[name]
	if len(v.texts) > 0 {
		return strings.Join(v.texts, ", ")
	}
	return textOf(v.value)
}

func textOf(value json.RawMessage) string {
	if len(value) == 0 || value[0] == '{' || value[0] == '[' {
		return ""
	}
	if value[0] == '"' && !slices.Contains(value, '\\') {
		return string(value[1 : len(value)-1])
	}
	var text string
	if json.Unmarshal(value, &text) == nil {
		return text
	}
	return string(value) // a number, true or false
}

// fieldsOf returns the members of an object in JSON; none if it is no object.
func fieldsOf(data []byte) fields {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(data, &members)
	f := fields{}
	for name, value := range members {
		f[name] = field{value: value}
	}
	return f
}

// texts returns all fields as texts.
func (f fields) texts() map[string]string {
	texts := make(map[string]string, len(f))
	for name := range f {
		texts[name] = f.text(name)
	}
	return texts
}

// part returns a field for its place within a name or a path.
func (f fields) part(name string) (string, error) {
	text := f.text(name)
	if reason := reasonNoPart(text); reason != "" {
		return "", invalid{{pointerTo(name), reason}}
	}
	return text, nil
}

// invalid says which fields of a request are wrong.
type invalid []wrongField

type wrongField struct {
	Pointer string `json:"pointer"` // a JSON pointer; empty: the whole data
	Detail  string `json:"detail"`
}

// Error returns all fields with their reasons.
func (e invalid) Error() string {
	texts := make([]string, len(e))
	for i, f := range e {
		texts[i] = strings.TrimSpace(f.Pointer + " " + f.Detail)
	}
	return strings.Join(texts, "; ")
}

var pointerEscapes = strings.NewReplacer("~", "~0", "/", "~1")

func pointerTo(name string) string { return "/" + pointerEscapes.Replace(name) }

var pointerNames = strings.NewReplacer("~1", "/", "~0", "~")

// fieldAt returns the field to which a pointer leads, or "" for the whole data. Handlers may write the
// pointer as a URL's fragment, as RFC 9457 does.
func fieldAt(pointer string) string {
	name, _, _ := strings.Cut(strings.TrimPrefix(strings.TrimPrefix(pointer, "#"), "/"), "/")
	return pointerNames.Replace(name)
}

func (e invalid) err() error {
	if len(e) == 0 {
		return nil
	}
	return e
}

func encoded(v any) json.RawMessage {
	b, _ := json.Marshal(v) // texts can be encoded
	return b
}

// source is an entry of from: a field that the gateway fills in.
type source struct {
	field      string
	kind, name string // header NAME, cookie NAME, query NAME, user or user FIELD
	fallback   string // if the query has no value; empty: none
}

func parseSources(r reader, of member) []source {
	var list []source
	for _, m := range r.members(of.value) {
		words := strings.Fields(r.text(m))
		s := source{field: m.name}
		switch {
		case len(words) == 1 && words[0] == "user":
			s.kind, s.name = "user", "user" // which is the field with the name
		case len(words) == 2 && slices.Contains([]string{"header", "cookie", "query", "user"}, words[0]):
			s.kind, s.name = words[0], words[1]
		case len(words) == 4 && words[0] == "query" && words[2] == "or":
			s.kind, s.name, s.fallback = words[0], words[1], words[3]
		default:
			r.fault(m.line, "from: %s must be header NAME, cookie NAME, query NAME, query NAME or DEFAULT, user or user FIELD", m.name)
		}
		if s.kind == "header" && isOwnHeader(s.name) {
			r.fault(m.line, "from: %s: the gateway ignores request headers that begin with Edri-", m.name)
		}
		list = append(list, s)
	}
	return list
}

// isCredential reports whether the source is a header that carries credentials.
func (s source) isCredential() bool {
	return s.kind == "header" && slices.Contains([]string{"Authorization", "Proxy-Authorization", "Cookie"}, http.CanonicalHeaderKey(s.name))
}

func isOwnHeader(name string) bool {
	return strings.HasPrefix(http.CanonicalHeaderKey(name), "Edri-")
}

// of returns the field of a request; false: it does not have it.
func (s source) of(r *http.Request, user map[string]json.RawMessage) (field, bool) {
	switch s.kind {
	case "header":
		values := r.Header.Values(s.name)
		if strings.EqualFold(s.name, "Host") { // net/http removes it from the headers
			values = []string{r.Host}
		}
		return field{texts: values}, len(values) > 0
	case "query": // completeSocket makes such sources too
		values := r.URL.Query()[s.name]
		if s.fallback != "" && strings.Join(values, "") == "" {
			values = []string{s.fallback}
		}
		return field{texts: values, inPath: true}, len(values) == 1
	case "cookie":
		value, ok := cookiesOf(r)[s.name]
		return field{texts: []string{value}}, ok
	}
	value, ok := user[s.name]
	return field{value: value}, ok
}
