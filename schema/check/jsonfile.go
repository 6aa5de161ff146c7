package check

import (
	"bytes"
	"encoding/json"
	"strconv"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/textfile"
)

// parseText returns the values of a types file. Text that is JSON is read as JSON: YAML takes most
// of it, but refuses surrogate pairs and long names, and changes some characters.
func parseText(name string, text []byte) (*document, any, error) {
	if len(text) > MaxFileBytes {
		return nil, nil, event.TooLarge("types file in bytes", int64(len(text)), MaxFileBytes)
	}
	plain, err := textfile.Decode(text)
	if err != nil {
		return nil, nil, event.Errorf(event.CodeInvalid, "%s: %v", name, err)
	}
	r := newReader(plain, maxFileLevels)
	if v, ok := r.value(); ok && r.end() {
		return &document{name, func(place string) int { return lineInJSON(plain, place) }}, v, nil
	}
	if !json.Valid(plain) {
		if d, v, err := parseYAML(name, plain); err == nil || !strings.HasSuffix(name, ".json") {
			return d, v, err
		}
	}
	return nil, nil, event.Errorf(event.CodeInvalid, "%s:%d: %s", name, r.line(), event.AsError(r.err).Message)
}

// lineInJSON returns the line of a place in a valid text; of one that is not there, the line of its parent.
func lineInJSON(text []byte, place string) int {
	r := newReader(text, maxFileLevels)
	r.next()
	line := r.line()
	for _, name := range splitPointer(place) {
		if !r.enter(name) {
			break
		}
		line = r.line()
	}
	return line
}

// enter goes to a member of the object at r.at, or to an item of the array.
func (r *reader) enter(name string) bool {
	c := r.next()
	if c != '{' && c != '[' || !r.open() {
		return false
	}
	for n := 0; r.more(n, c+2); n++ { // } and ] are two behind { and [
		at := strconv.Itoa(n)
		if c == '{' {
			t, _ := r.name()
			at = string(t.bytes())
		}
		if at == name {
			return true
		}
		r.value()
	}
	return false
}

// line returns the line of r.at.
func (r *reader) line() int { return 1 + bytes.Count(r.b[:r.at], []byte("\n")) }
