package gateway

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/schema/check"
)

const contentJSON = "application/json"

// field is a value that a request has: texts of its path, its query or a form, or else JSON.
type field struct {
	texts []string
	value json.RawMessage
}

// fields are those of a request, by their names.
type fields map[string]field

func (f fields) has(name string) bool {
	_, ok := f[name]
	return ok
}

// names returns the names of the fields, sorted.
func (f fields) names() []string {
	names := make([]string, 0, len(f))
	for name := range f {
		names = append(names, name)
	}
	slices.Sort(names)
	return names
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

// dataOf builds an event's data from the fields. It drops those in spare if the type lacks them. An error
// of type invalid lists wrong and all other fields that do not fit.
func (f fields) dataOf(t *eventType, spare []string, wrong invalid) (json.RawMessage, error) {
	data := make(map[string]json.RawMessage, len(f))
	for _, name := range f.names() {
		value, schema := f[name].value, t.properties[name]
		switch {
		case len(wrong) >= maxWrong:
			return nil, wrong
		case !t.takes(name):
			if !slices.Contains(spare, name) {
				wrong = append(wrong, wrongField{pointerTo(name), "is unknown"})
			}
			continue
		case len(f[name].texts) > 1 && !t.allows(schema, "array"):
			wrong = append(wrong, wrongField{pointerTo(name), "is given twice"})
			continue
		case value == nil:
			value = t.convert(schema, f[name].texts)
		}
		if value != nil {
			data[name] = value
		}
	}
	encoded, err := json.Marshal(data)
	if err != nil {
		return nil, event.Errorf(event.CodeInvalid, "encode fields: %v", err)
	}
	if wrong, err = wrong.with(t.checkData(encoded)); err != nil {
		return nil, err
	}
	return encoded, wrong.err()
}

// with adds the failures of a schema check, except for fields that e has already. It returns any other
// error.
func (e invalid) with(err error) (invalid, error) {
	if err == nil {
		return e, nil
	}
	failed := (*check.Error)(nil)
	if !errors.As(err, &failed) {
		return e, err
	}
	known := slices.Clone(e)
	for _, f := range failed.Failures {
		if !slices.ContainsFunc(known, func(k wrongField) bool { return k.Pointer == f.Pointer }) {
			e = append(e, wrongField{f.Pointer, f.Reason})
		}
	}
	return e, nil
}

func (e invalid) err() error {
	if len(e) == 0 {
		return nil
	}
	return e
}

// convert returns texts as the JSON that a schema asks for, or nil for an empty field. A text that cannot
// be converted stays a string, and the schema check reports it.
func (t *eventType) convert(schema any, texts []string) json.RawMessage {
	if !t.allows(schema, "array") || len(texts) == 1 && t.allows(schema, "string") {
		return t.convertText(schema, texts[0])
	}
	items := []json.RawMessage{}
	for _, text := range texts {
		if item := t.convertText(t.resolve(schema)["items"], text); item != nil {
			items = append(items, item)
		}
	}
	return encoded(items)
}

func (t *eventType) convertText(schema any, text string) json.RawMessage {
	trimmed := strings.TrimSpace(text)
	switch {
	case t.allows(schema, "string"):
	case t.allows(schema, "integer", "number") && isNumber(trimmed):
		return json.RawMessage(trimmed)
	case t.allows(schema, "boolean") && (trimmed == "true" || trimmed == "false"):
		return json.RawMessage(trimmed)
	case t.allows(schema, "boolean") && trimmed == "on": // a box that is ticked
		return json.RawMessage("true")
	case trimmed == "" && t.allows(schema, "integer", "number", "boolean", "null"):
		return nil
	}
	return encoded(text)
}

func isNumber(text string) bool {
	return text != "" && (text[0] == '-' || text[0] >= '0' && text[0] <= '9') && json.Valid([]byte(text))
}

func encoded(v any) json.RawMessage {
	b, _ := json.Marshal(v) // texts can be encoded
	return b
}

// source is an entry of from: a field that the gateway fills in.
type source struct {
	field      string
	kind, name string // header NAME, cookie NAME, user or user FIELD
}

func parseSources(r reader, of member) []source {
	var list []source
	for _, m := range r.members(of.value) {
		words := strings.Fields(r.text(m))
		s := source{field: m.name}
		switch {
		case len(words) == 1 && words[0] == "user":
			s.kind, s.name = "user", "user" // which is the field with the name
		case len(words) == 2 && slices.Contains([]string{"header", "cookie", "user"}, words[0]):
			s.kind, s.name = words[0], words[1]
		default:
			r.fault(m.line, "from: %s must be header NAME, cookie NAME, user or user FIELD", m.name)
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
func (s source) of(r *http.Request, user *User) (field, bool) {
	switch s.kind {
	case "header":
		values := r.Header.Values(s.name)
		return field{texts: values}, len(values) > 0
	case "cookie":
		cookie, err := r.Cookie(s.name)
		if err != nil {
			return field{}, false
		}
		return field{texts: []string{cookie.Value}}, true
	}
	value, ok := user.field(s.name)
	return field{value: value}, ok
}
