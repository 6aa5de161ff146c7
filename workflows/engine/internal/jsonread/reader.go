package jsonread

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// JSON is read here without encoding/json, whose versions differ: in names that come
// twice, text that is not UTF-8, halves of surrogate pairs, depth, and the words of an
// error. Apply must read it alike on all nodes, with whichever Go they were built.
//
// The reader takes the JSON that encoding/json of Go 1.26 took, and reads it alike, since logs
// and rows have such JSON. Package check refuses new JSON that other readers would read differently.

// maxDepth is how deep the JSON that is read may nest; that of events is anybody's.
const maxDepth = 10_000

// Reader reads JSON (RFC 8259), one value after the other. After the first that is
// none, all others are none.
type Reader struct {
	Rest    []byte
	depth   int
	Deepest int
	bad     bool
}

// Value is a value that was read.
type Value struct {
	// Kind is its first byte, but '0' for a number and 'n' for null; 0: there is none.
	Kind byte
	Raw  []byte // as it stands in the text, which it aliases
}

func (r *Reader) fail() { r.Rest, r.bad = nil, true }

// Ended reports whether all was JSON, and nothing is left.
func (r *Reader) Ended() bool {
	r.peek()
	return !r.bad && len(r.Rest) == 0
}

// peek returns the byte with which the next token begins, 0 at the end.
func (r *Reader) peek() byte {
	for len(r.Rest) > 0 {
		switch c := r.Rest[0]; c {
		case ' ', '\t', '\r', '\n':
			r.Rest = r.Rest[1:]
		default:
			return c
		}
	}
	return 0
}

// accept takes a token of one byte, if that is the next.
func (r *Reader) accept(c byte) bool {
	if r.peek() != c {
		return false
	}
	r.Rest = r.Rest[1:]
	return true
}

// Value reads a value.
func (r *Reader) Value() Value {
	kind := r.peek()
	begin := r.Rest
	switch kind {
	case '{':
		r.object(func(Value) { r.Value() })
	case '[':
		r.Array(func(int) { r.Value() })
	case '"':
		r.quoted()
	case 't':
		r.literal("true")
	case 'f':
		r.literal("false")
	case 'n':
		r.literal("null")
	default:
		kind = '0'
		r.number()
	}
	if r.bad {
		return Value{}
	}
	return Value{kind, begin[:len(begin)-len(r.Rest)]}
}

// object reads an object. member is called with each name, a text, to read its value.
func (r *Reader) object(member func(name Value)) {
	r.list('{', '}', func(int) {
		if r.peek() != '"' {
			r.fail()
			return
		}
		name := r.Value()
		if !r.accept(':') {
			r.fail()
			return
		}
		member(name)
	})
}

// Array reads an array. element is called with each index, to read the value there.
func (r *Reader) Array(element func(i int)) { r.list('[', ']', element) }

func (r *Reader) list(begin, end byte, item func(i int)) {
	if !r.accept(begin) || r.depth == maxDepth {
		r.fail()
		return
	}
	r.depth++
	r.Deepest = max(r.Deepest, r.depth)
	for i := 0; !r.bad && !r.accept(end); i++ {
		if i > 0 && !r.accept(',') {
			r.fail()
			return
		}
		item(i)
	}
	r.depth--
}

func (r *Reader) literal(word string) {
	if len(r.Rest) < len(word) || string(r.Rest[:len(word)]) != word {
		r.fail()
		return
	}
	r.Rest = r.Rest[len(word):]
}

// quoted reads a string.
func (r *Reader) quoted() {
	for i := 1; i < len(r.Rest); i++ {
		switch c := r.Rest[i]; {
		case c == '"':
			r.Rest = r.Rest[i+1:]
			return
		case c < ' ':
			r.fail()
			return
		case c == '\\':
			size := escapeSize(r.Rest[i:])
			if size == 0 {
				r.fail()
				return
			}
			i += size - 1
		}
	}
	r.fail()
}

// escapeSize returns how long the escape is that b begins with, 0 where it is none.
func escapeSize(b []byte) int {
	switch {
	case len(b) == 0 || b[0] != '\\':
	case len(b) >= 6 && b[1] == 'u' && hex4(b[2:6]) >= 0:
		return 6
	case len(b) >= 2 && strings.IndexByte(`"\/bfnrt`, b[1]) >= 0:
		return 2
	}
	return 0
}

// hex4 returns the value of four hexadecimal digits, -1 if one is none.
func hex4(b []byte) (r rune) {
	for _, c := range b {
		switch {
		case c >= '0' && c <= '9':
			c -= '0'
		case c|0x20 >= 'a' && c|0x20 <= 'f':
			c = c | 0x20 - 'a' + 10
		default:
			return -1
		}
		r = r<<4 | rune(c)
	}
	return r
}

// number reads a number.
func (r *Reader) number() {
	one := func(of string) bool {
		ok := len(r.Rest) > 0 && strings.IndexByte(of, r.Rest[0]) >= 0
		if ok {
			r.Rest = r.Rest[1:]
		}
		return ok
	}
	digits := func() {
		if !one("0123456789") {
			r.fail()
		}
		for one("0123456789") {
		}
	}
	one("-")
	if !one("0") {
		digits()
	}
	if one(".") {
		digits()
	}
	if one("eE") {
		one("+-")
		digits()
	}
}

// Text returns the decoded text of a string. Half of a surrogate pair, and each byte that is not
// UTF-8, is U+FFFD. A missing value has the empty text: a worker's record may lack any member.
func (v Value) Text() string {
	if len(v.Raw) < len(`""`) {
		return ""
	}
	b := v.Raw[1 : len(v.Raw)-1]
	if bytes.IndexByte(b, '\\') < 0 && utf8.Valid(b) {
		return string(b)
	}
	out := make([]byte, 0, len(b))
	for len(b) > 0 {
		var c rune
		c, b = nextRune(b)
		out = utf8.AppendRune(out, c)
	}
	return string(out)
}

// HasHalfPair reports whether a string has half of a surrogate pair, which is no text.
func (v Value) HasHalfPair() bool {
	for b := v.Raw[1 : len(v.Raw)-1]; len(b) > 0; {
		escaped := b[0] == '\\' && b[1] == 'u' && utf16.IsSurrogate(hex4(b[2:6]))
		var c rune
		if c, b = nextRune(b); escaped && c == utf8.RuneError {
			return true
		}
	}
	return false
}

// nextRune takes the next character of a string that was read.
func nextRune(b []byte) (c rune, rest []byte) {
	if b[0] != '\\' {
		c, size := utf8.DecodeRune(b)
		return c, b[size:]
	}
	size := escapeSize(b)
	if size == 2 {
		if i := strings.IndexByte("bfnrt", b[1]); i >= 0 {
			return rune("\b\f\n\r\t"[i]), b[2:]
		}
		return rune(b[1]), b[2:]
	}
	c = hex4(b[2:6])
	if !utf16.IsSurrogate(c) {
		return c, b[6:]
	}
	if low := b[6:]; escapeSize(low) == 6 {
		if both := utf16.DecodeRune(c, hex4(low[2:6])); both != utf8.RuneError {
			return both, low[6:]
		}
	}
	return utf8.RuneError, b[6:]
}

// at reads a value, and returns the one to which a path of names and indexes leads in it. Of a
// name that comes twice the last counts.
func (r *Reader) at(path []string) (found Value) {
	if len(path) == 0 {
		return r.Value()
	}
	switch r.peek() {
	case '{':
		r.object(func(name Value) {
			if name.Text() == path[0] {
				found = r.at(path[1:])
			} else {
				r.Value()
			}
		})
	case '[':
		index, err := strconv.Atoi(path[0])
		r.Array(func(i int) {
			if err == nil && i == index {
				found = r.at(path[1:])
			} else {
				r.Value()
			}
		})
	default:
		r.Value()
	}
	if r.bad {
		return Value{}
	}
	return found
}
