package check

import (
	"encoding/json"

	"github.com/edri-io/edri/event"
)

// reader walks a JSON text. It refuses text that two decoders could understand differently:
// a name that an object has twice, bytes that are not UTF-8, half of a surrogate pair.
//
// Its methods read one thing at r.at and return false where that is wrong; err then says why.
type reader struct {
	b  []byte
	at int
	// deeper is how many levels of arrays and objects may still be opened.
	deeper, levels int
	err            error
}

func newReader(b []byte, levels int) reader { return reader{b: b, deeper: levels, levels: levels} }

// decode returns the value of a JSON text: nil, bool, json.Number, string, []any or
// map[string]any.
func decode(b []byte, levels int) (any, error) {
	r := newReader(b, levels)
	if v, ok := r.value(); ok && r.end() {
		return v, nil
	}
	return nil, r.err
}

func (r *reader) refuse(format string, args ...any) bool {
	if r.err == nil {
		r.err = event.Errorf(event.CodeInvalid, "JSON at byte %d: "+format, append([]any{r.at}, args...)...)
	}
	return false
}

// next skips white space and returns the byte after it, 0 at the end.
func (r *reader) next() byte {
	for ; r.at < len(r.b); r.at++ {
		if c := r.b[r.at]; c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return c
		}
	}
	return 0
}

// end reports whether only white space follows.
func (r *reader) end() bool {
	r.next()
	if r.at < len(r.b) {
		return r.refuse("something follows the value")
	}
	return true
}

// open enters an array or object.
func (r *reader) open() bool {
	if r.deeper == 0 {
		r.err = event.TooLarge("levels of JSON", int64(r.levels)+1, int64(r.levels))
		return false
	}
	r.deeper--
	r.at++
	return true
}

// more goes to the next element of an array or object that ends with the byte end, of which n
// were read. It returns false at its end, and where the text is wrong: then err is set.
func (r *reader) more(n int, end byte) bool {
	c := r.next()
	if c == end {
		r.at++
		r.deeper++
		return false
	}
	if n == 0 {
		return true
	}
	if c != ',' {
		return r.refuse("a comma or %c is missing", end)
	}
	r.at++
	r.next()
	return true
}

// name reads the name of a member and the colon after it.
func (r *reader) name() (text, bool) {
	if r.next() != '"' {
		return text{}, r.refuse("a name in quotes is missing")
	}
	name, ok := r.text()
	if !ok {
		return text{}, false
	}
	if r.next() != ':' {
		return text{}, r.refuse("a colon is missing")
	}
	r.at++
	return name, true
}

// word reads true, false or null.
func (r *reader) word(word string) bool {
	if end := r.at + len(word); end <= len(r.b) && string(r.b[r.at:end]) == word {
		r.at = end
		return true
	}
	return r.refuse("a value is missing")
}

func (r *reader) value() (any, bool) {
	switch c := r.next(); c {
	case '{':
		return r.object()
	case '[':
		return r.array()
	case '"':
		s, ok := r.text()
		return string(s.bytes()), ok
	case 't':
		return true, r.word("true")
	case 'f':
		return false, r.word("false")
	case 'n':
		return nil, r.word("null")
	default:
		n, ok := r.number()
		return json.Number(n.text), ok
	}
}

func (r *reader) object() (any, bool) {
	if !r.open() {
		return nil, false
	}
	object := map[string]any{}
	for n := 0; r.more(n, '}'); n++ {
		s, ok := r.name()
		if !ok {
			return nil, false
		}
		name := string(s.bytes())
		if _, twice := object[name]; twice {
			return nil, r.twice(s.bytes())
		}
		if object[name], ok = r.value(); !ok {
			return nil, false
		}
	}
	return object, r.err == nil
}

func (r *reader) twice(name []byte) bool {
	return r.refuse("an object has the name %s twice", quote(string(name)))
}

func (r *reader) array() (any, bool) {
	if !r.open() {
		return nil, false
	}
	array := []any{}
	for r.more(len(array), ']') {
		v, ok := r.value()
		if !ok {
			return nil, false
		}
		array = append(array, v)
	}
	return array, r.err == nil
}
