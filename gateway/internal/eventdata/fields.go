package eventdata

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// Field is a value that a request has: texts of its path, its query or a form, or else JSON.
type Field struct {
	Texts []string
	Value json.RawMessage
	// Stray marks a parameter of the query that the route does not name, such as utm_source. It never
	// fails a request.
	Stray bool
	// InPath marks a part of the path. Its number must have the plain spelling, because guards decide by
	// the path: /orders/07 must not be another way to /orders/7.
	InPath bool
}

// Fields has the fields of a request, by name.
type Fields map[string]Field

// Has reports whether the request has a field.
func (f Fields) Has(name string) bool {
	_, ok := f[name]
	return ok
}

// Names returns the names of the fields, sorted.
func (f Fields) Names() []string {
	return slices.Sorted(maps.Keys(f))
}

// Text returns a field as text. It is empty for a missing field, and for an array or object in JSON.
func (f Fields) Text(name string) string {
	v := f[name]
	if len(v.Texts) > 0 {
		return strings.Join(v.Texts, ", ")
	}
	return TextOf(v.Value)
}

// TextOf returns a JSON value as a string. It returns "" for null, an array or an object.
func TextOf(value json.RawMessage) string {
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

// FieldsOf returns the members of an object in JSON; none if it is no object.
func FieldsOf(data []byte) Fields {
	var members map[string]json.RawMessage
	_ = json.Unmarshal(data, &members)
	f := Fields{}
	for name, value := range members {
		f[name] = Field{Value: value}
	}
	return f
}

// Texts returns all fields as texts.
func (f Fields) Texts() map[string]string {
	texts := make(map[string]string, len(f))
	for name := range f {
		texts[name] = f.Text(name)
	}
	return texts
}

// Part returns a field for its place within a name or a path.
func (f Fields) Part(name string) (string, error) {
	text := f.Text(name)
	if reason := WhyUnsafeInName(text); reason != "" {
		return "", Invalid{{PointerTo(name), reason}}
	}
	return text, nil
}

// JSON encodes a value that is known to be encodable. It returns nil for any other value.
func JSON(v any) json.RawMessage {
	b, _ := json.Marshal(v) // texts can be encoded
	return b
}

// WhyUnsafeInName returns why a client's value is unsafe in a path or in the name of a key, stream or run. It
// returns "" for a safe value.
func WhyUnsafeInName(value string) string {
	switch {
	case value == "":
		return "is missing"
	case strings.Contains(value, "/"), strings.Contains(value, ".."), value == ".":
		return "must not be a dot or contain a slash or two dots in a row, because it becomes part of a name"
	case !utf8.ValidString(value):
		return "is not UTF-8"
	case strings.ContainsFunc(value, unicode.IsControl):
		return "must not contain control characters"
	}
	return ""
}
