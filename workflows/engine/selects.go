package engine

import (
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
)

// parseMatch reads the values that an event must have, a JSON object of texts. The first in the
// order of names is the one by which the run is found.
func parseMatch(text []byte) (match map[string]string, name, want string, err error) {
	if noMatch(text) {
		return nil, "", "", nil
	}
	match, ok := map[string]string{}, true
	object := members(text, func(name, v jsonValue) {
		switch v.kind {
		case '"':
			match[name.text()] = v.text()
		case 'n':
			match[name.text()] = ""
		default:
			ok = false
		}
	})
	if !object || !ok {
		return nil, "", "", invalid("match: is no JSON object of texts")
	}
	for _, name := range slices.Sorted(maps.Keys(match)) {
		return match, name, match[name], nil
	}
	return nil, "", "", nil
}

// noMatch reports whether an event may have any values.
func noMatch(text []byte) bool {
	r := jsonReader{rest: text}
	return len(text) == 0 || r.value().kind == 'n' && r.ended()
}

// wants reports whether an event is the awaited one, at a feature level.
func (a *awaited) wants(e *core.Appended, h *event.Header, level uint32) (bool, error) {
	if e.Position <= a.behind {
		return false, nil
	}
	return a.selects(e, h, level)
}

// selects is wants wherever the event stands.
func (a *awaited) selects(e *core.Appended, h *event.Header, level uint32) (bool, error) {
	if !strings.HasPrefix(e.Stream, string(a.prefix)) {
		return false, nil
	}
	match, _, _, err := parseMatch(a.match)
	if err != nil {
		return false, errRow
	}
	for name, want := range match {
		if got, plain, ok := valueOf(e, h, name, level); !ok || want != got && want != plain {
			return false, nil
		}
	}
	if len(a.filter) == 0 {
		return true, nil
	}
	f, err := event.ParseFilter(a.filter)
	if err != nil {
		return false, errRow
	}
	return f.Matches(h), nil
}

// valueOf returns the value of a name in an event: "subject", "source", "id", "stream", an
// extension, or a JSON pointer into the data.
// plain differs from it only for a number in the data, see plainNumber.
func valueOf(e *core.Appended, h *event.Header, name string, level uint32) (value, plain string, ok bool) {
	isNumber := false
	switch {
	case name == "stream":
		value, ok = e.Stream, true
	case strings.HasPrefix(name, "/"):
		value, isNumber, ok = pointed(h.Data, name)
	default:
		value, ok = h.Attribute(name)
	}
	if isNumber && level >= feature.PlainNumbers {
		return value, plainNumber(value), true
	}
	return value, value, ok
}

// pointed returns the text, number or truth value that a JSON pointer (RFC 6901) leads to.
// Text behind the first value of the data does not matter.
func pointed(data []byte, pointer string) (value string, isNumber, ok bool) {
	path := strings.Split(pointer[1:], "/")
	for i, token := range path {
		path[i] = strings.ReplaceAll(strings.ReplaceAll(token, "~1", "/"), "~0", "~")
	}
	r := jsonReader{rest: data}
	switch v := r.at(path); v.kind {
	case '"':
		return v.text(), false, true
	case '0', 't', 'f':
		return string(v.raw), v.kind == '0', true
	}
	return "", false, false
}
