package jsonread

import (
	"bytes"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// This reader avoids encoding/json, whose versions differ in duplicate names, invalid UTF-8, halves of surrogate pairs,
// nesting depth and error messages. The state machine must get the same result on all nodes, whichever Go version built
// them.
//
// The reader accepts and decodes JSON as encoding/json of Go 1.26 does, because existing logs and rows contain such
// JSON. Package check refuses new JSON that other parsers would read differently.

// maxDepth limits how deeply JSON may nest, because event data is untrusted input.
const maxDepth = 10_000

// Reader reads JSON values (RFC 8259) one after the other. After a syntax error, all further reads fail.
type Reader struct {
	Rest    []byte
	depth   int
	Deepest int
	bad     bool
}

// Value is a JSON value that a Reader has read.
type Value struct {
	// Kind is the value's first byte, such as '{', or the character '0' for any number. It is the zero byte for a
	// missing or invalid value.
	Kind byte
	Raw  []byte // the undecoded value; it shares memory with the input
}

func (r *Reader) fail() { r.Rest, r.bad = nil, true }

// Ended reports whether the whole input was read without a syntax error.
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

// accept consumes the next token if it is the byte c, and reports whether it did.
func (r *Reader) accept(c byte) bool {
	if r.peek() != c {
		return false
	}
	r.Rest = r.Rest[1:]
	return true
}

// Value reads the next JSON value.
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

// object reads a JSON object. It calls the callback with each field's name, and the callback must read the field's
// value.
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

// Array reads a JSON array. It calls the callback with each index, and the callback must read that element.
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

// escapeSize returns the length of the escape sequence at the start of b, or 0 if there is no valid sequence.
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

// hex4 returns the value of four hexadecimal digits, or -1 if a digit is invalid.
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

// Text decodes a JSON string. Half of a surrogate pair, and each byte that is not UTF-8, becomes U+FFFD. A missing
// value gives "", because JSON from a worker may lack any field.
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

// HasHalfPair reports whether a string contains half of a surrogate pair, which is not valid Unicode.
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

// nextRune decodes the first character of b, which is part of a JSON string that a Reader has validated.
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

// at reads a value, and returns the nested value at a path of names and indexes. If a name appears twice, the last
// occurrence wins.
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
