package table

import (
	"encoding/json/jsontext"

	"github.com/edri-io/edri/internal/base/filter"
	"github.com/edri-io/edri/internal/base/jsonwalk"
)

// maxPathBytes bounds the work for each value, however deep it lies.
const maxPathBytes = 256

// scalar is a string, a number, a boolean or null within a JSON text.
type scalar struct {
	// path is such as actor.login or items[*].price. It is empty if it is longer than maxPathBytes.
	path   []byte
	json   []byte
	offset int // of json in the text
}

// kind returns typeString, typeNumber, typeBoolean, or "" for null.
func (s scalar) kind() string {
	switch s.json[0] {
	case '"':
		return typeString
	case 't', 'f':
		return typeBoolean
	case 'n':
		return ""
	}
	return typeNumber
}

// cell returns a string without its quotes, "" for null, and other values as they are written.
func (s scalar) cell() string {
	switch s.kind() {
	case typeString:
		return string(filter.Unquote(s.json))
	case "":
		return ""
	}
	return string(s.json)
}

// walk visits the scalars of valid JSON. A scalar is valid during its visit.
func walk(text []byte, visit func(scalar)) {
	w := walker{decoder: jsonwalk.Decoder(text), path: make([]byte, 0, maxPathBytes), visit: visit}
	w.value()
}

// walker ignores its decoder's errors, since the text is valid.
type walker struct {
	decoder *jsontext.Decoder
	path    []byte
	visit   func(scalar)
}

func (w *walker) value() {
	if kind := w.decoder.PeekKind(); kind == '{' || kind == '[' {
		w.container(kind)
		return
	}
	text, _ := w.decoder.ReadValue()
	s := scalar{json: text, offset: int(w.decoder.InputOffset()) - len(text)}
	if len(w.path) <= maxPathBytes {
		s.path = w.path
	}
	w.visit(s)
}

func (w *walker) container(kind jsontext.Kind) {
	parent := len(w.path)
	_, _ = w.decoder.ReadToken()
	for next := w.decoder.PeekKind(); next != '}' && next != ']' && next != jsontext.KindInvalid; next = w.decoder.PeekKind() {
		if kind == '{' {
			w.name()
		} else {
			w.path = append(w.path, "[*]"...)
		}
		w.value()
		w.path = w.path[:parent]
	}
	_, _ = w.decoder.ReadToken()
}

// name adds a member's name to the path.
func (w *walker) name() {
	if len(w.path) > 0 {
		w.path = append(w.path, '.')
	}
	quoted, _ := w.decoder.ReadValue()
	w.path = append(w.path, filter.Unquote(quoted)...)
}
