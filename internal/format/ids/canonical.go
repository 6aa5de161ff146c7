package ids

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"slices"
	"strconv"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// maxDepth bounds the recursion of Canonical.
const maxDepth = 1000

// Canonical returns bytes that are equal for two JSON texts only if their values are equal. It ignores white
// space, the order of members, the choice of escapes, and zeros at the end of a fraction. A text that
// it cannot read stands for itself.
//
// It does not use encoding/json: apply calls it, so its result must not depend on the version of Go.
//
//	string         '"' | uvarint length | UTF-8
//	number, word   '#' | uvarint length | text
//	array          '[' | items | ']'
//	object         '{' | SHA-256 of the names and values, sorted by name
//	unreadable     '?' | text
func Canonical(text []byte) []byte {
	r := jsonReader{rest: text}
	canonical := r.value(make([]byte, 0, 64), 0)
	r.skipSpace()
	if r.failed || len(r.rest) > 0 {
		return append([]byte{'?'}, text...)
	}
	return canonical
}

// jsonReader reads JSON. Its methods append the canonical form of what they read.
type jsonReader struct {
	rest   []byte
	failed bool
}

func (r *jsonReader) skipSpace() {
	for len(r.rest) > 0 && (r.rest[0] == ' ' || r.rest[0] == '\n' || r.rest[0] == '\t' || r.rest[0] == '\r') {
		r.rest = r.rest[1:]
	}
}

// take reads c if it comes next.
func (r *jsonReader) take(c byte) bool {
	r.skipSpace()
	if len(r.rest) == 0 || r.rest[0] != c {
		return false
	}
	r.rest = r.rest[1:]
	return true
}

func (r *jsonReader) expect(c byte) { r.failed = r.failed || !r.take(c) }

// hasItem reports whether an array or object has an item with this index, and reads the comma or the end.
func (r *jsonReader) hasItem(index int, end byte) bool {
	if r.take(end) {
		return false
	}
	if index > 0 {
		r.expect(',')
	}
	return !r.failed
}

func (r *jsonReader) value(dst []byte, depth int) []byte {
	switch {
	case depth > maxDepth:
		r.failed = true
		return dst
	case r.take('"'):
		return r.text(dst)
	case r.take('{'):
		return r.object(dst, depth)
	case r.take('['):
		dst = append(dst, '[')
		for i := 0; r.hasItem(i, ']'); i++ {
			dst = r.value(dst, depth+1)
		}
		return append(dst, ']')
	}
	return r.word(dst)
}

// object hashes the members, so that outer objects do not copy them again.
func (r *jsonReader) object(dst []byte, depth int) []byte {
	type member struct{ name, value, end int } // offsets in dst
	members := make([]member, 0, 8)
	begin := len(dst)
	for r.hasItem(len(members), '}') {
		m := member{name: len(dst)}
		r.expect('"')
		dst = r.text(dst)
		m.value = len(dst)
		r.expect(':')
		dst = r.value(dst, depth+1)
		m.end = len(dst)
		members = append(members, m)
	}
	// Stable, because the order of two members with one name decides which of them counts.
	slices.SortStableFunc(members, func(a, b member) int { return bytes.Compare(dst[a.name:a.value], dst[b.name:b.value]) })
	hash := sha256.New()
	for _, m := range members {
		hash.Write(dst[m.name:m.end])
	}
	return hash.Sum(append(dst[:begin], '{'))
}

// word reads a number, true, false or null.
func (r *jsonReader) word(dst []byte) []byte {
	end := bytes.IndexAny(r.rest, ",]} \n\t\r")
	if end < 0 {
		end = len(r.rest)
	}
	word := r.rest[:end]
	r.rest = r.rest[end:]
	r.failed = r.failed || end == 0
	if bytes.IndexByte(word, '.') >= 0 && !bytes.ContainsAny(word, "eE") {
		word = bytes.TrimSuffix(bytes.TrimRight(word, "0"), []byte("."))
	}
	return appendScalar(dst, '#', word)
}

// text reads a string after its first quote.
func (r *jsonReader) text(dst []byte) []byte {
	var unescaped []byte
	for !r.failed {
		end := bytes.IndexAny(r.rest, `"\`)
		if end < 0 {
			break
		}
		plain, stop := r.rest[:end], r.rest[end]
		r.rest = r.rest[end+1:]
		switch {
		case stop == '\\':
			unescaped = r.escape(append(unescaped, plain...))
		case unescaped == nil:
			return appendScalar(dst, '"', plain)
		default:
			return appendScalar(dst, '"', append(unescaped, plain...))
		}
	}
	r.failed = true
	return dst
}

// escape reads an escape after its backslash. Half of a surrogate pair has no UTF-8, and is unreadable.
func (r *jsonReader) escape(dst []byte) []byte {
	if len(r.rest) > 0 {
		if i := strings.IndexByte(`"\/bfnrt`, r.rest[0]); i >= 0 {
			r.rest = r.rest[1:]
			return append(dst, "\"\\/\b\f\n\r\t"[i])
		}
	}
	c := r.codeUnit("u")
	if utf16.IsSurrogate(c) {
		c = utf16.DecodeRune(c, r.codeUnit(`\u`))
		r.failed = r.failed || c == utf8.RuneError
	}
	return utf8.AppendRune(dst, c)
}

// codeUnit reads a prefix and four hexadecimal digits.
func (r *jsonReader) codeUnit(prefix string) rune {
	digits, ok := bytes.CutPrefix(r.rest, []byte(prefix))
	if !ok || len(digits) < 4 {
		r.failed = true
		return 0
	}
	unit, err := strconv.ParseUint(string(digits[:4]), 16, 16)
	r.rest = digits[4:]
	r.failed = r.failed || err != nil
	return rune(unit)
}

func appendScalar(dst []byte, kind byte, text []byte) []byte {
	return append(binary.AppendUvarint(append(dst, kind), uint64(len(text))), text...)
}
