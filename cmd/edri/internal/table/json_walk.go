package table

import (
	"bytes"
	"encoding/json"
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
		return string(unquote(s.json))
	case "":
		return ""
	}
	return string(s.json)
}

func unquote(quoted []byte) []byte {
	if bytes.IndexByte(quoted, '\\') < 0 {
		return quoted[1 : len(quoted)-1]
	}
	var text string
	_ = json.Unmarshal(quoted, &text) // it is a valid string
	return []byte(text)
}

// walk visits the scalars of a text that json.Compact has written. A scalar is valid during its visit.
// Unlike the tokens of encoding/json, this tells where each value stands, and allocates nothing for it.
func walk(text []byte, visit func(scalar)) {
	w := walker{text: text, path: make([]byte, 0, maxPathBytes), visit: visit}
	w.value()
}

type walker struct {
	text  []byte
	at    int
	path  []byte
	visit func(scalar)
}

func (w *walker) value() {
	begin := w.at
	switch w.text[begin] {
	case '{', '[':
		w.container()
		return
	case '"':
		w.skipString()
	default:
		for w.at < len(w.text) && w.text[w.at] != ',' && w.text[w.at] != '}' && w.text[w.at] != ']' {
			w.at++
		}
	}
	s := scalar{json: w.text[begin:w.at], offset: begin}
	if len(w.path) <= maxPathBytes {
		s.path = w.path
	}
	w.visit(s)
}

func (w *walker) container() {
	isObject, parent := w.text[w.at] == '{', len(w.path)
	w.at++
	for w.text[w.at] != '}' && w.text[w.at] != ']' {
		if w.text[w.at] == ',' {
			w.at++
		}
		if isObject {
			w.name()
		} else {
			w.path = append(w.path, "[*]"...)
		}
		w.value()
		w.path = w.path[:parent]
	}
	w.at++
}

// name adds a member's name to the path, and goes to the member's value.
func (w *walker) name() {
	begin := w.at
	w.skipString()
	if len(w.path) > 0 {
		w.path = append(w.path, '.')
	}
	w.path = append(w.path, unquote(w.text[begin:w.at])...)
	w.at++ // the colon
}

func (w *walker) skipString() {
	for w.at++; w.text[w.at] != '"'; w.at++ {
		if w.text[w.at] == '\\' {
			w.at++
		}
	}
	w.at++
}
