package filter

import (
	"bytes"
	"encoding/json/jsontext"
	"math/bits"
	"strconv"
	"unicode/utf8"
)

// maxNesting is the depth up to which encoding/json reads, so a filter sees all data that a handler in Go sees.
const maxNesting = 10_000

// malformed is returned in place of an offset if the data is not JSON.
const malformed = -1

// find appends the JSON texts to which the steps lead. It appends nothing if data is not JSON.
func find(dst [][]byte, data []byte, steps []step) [][]byte {
	s := scanner{data: data, steps: steps, found: dst}
	if !s.all(true) || len(s.found) > len(dst) && !utf8.Valid(data) {
		return dst
	}
	return s.found
}

// Child is a member of an object, or an element of an array.
type Child struct {
	Name  []byte // a JSON string with its quotation marks; nil for an element
	Value []byte
}

// Children appends the members or elements of the outermost value, as parts of data. It also returns how deeply objects and
// arrays are nested. If data is not valid JSON in UTF-8, it appends nothing, and valid is false.
func Children(dst []Child, data []byte) (_ []Child, depth int, valid bool) {
	s := scanner{data: data, lists: true, children: dst}
	if !s.all(false) || !utf8.Valid(data) {
		return dst, 0, false
	}
	return s.children, s.deepest, true
}

// scanner checks JSON and follows a path in one pass. Its methods take the offset of a value, and
// return the offset after it. onPath says that the first depth steps lead to this value.
// The standard library needs about twice as long only to read the tokens; BenchmarkFind compares the two.
type scanner struct {
	data  []byte
	steps []step
	found [][]byte

	lists    bool // the children of the outermost value
	children []Child
	deepest  int
}

// all reports whether the data is one value.
func (s *scanner) all(onPath bool) bool {
	after := s.value(skipSpace(s.data, 0), 0, onPath)
	return after != malformed && skipSpace(s.data, after) == len(s.data)
}

func (s *scanner) value(i, depth int, onPath bool) (after int) {
	goesOn := onPath && depth < len(s.steps)
	switch byteAt(s.data, i) {
	case '"':
		after = skipString(s.data, i)
	case '{':
		after = s.object(i, depth, goesOn && s.steps[depth].kind == toMember)
	case '[':
		after = s.array(i, depth, goesOn && s.steps[depth].kind != toMember)
	case 't':
		after = skipWord(s.data, i, "true")
	case 'f':
		after = skipWord(s.data, i, "false")
	case 'n':
		after = skipWord(s.data, i, "null")
	default:
		after = skipNumber(s.data, i)
	}
	if onPath && !goesOn && after != malformed {
		s.found = append(s.found, s.data[i:after])
	}
	return after
}

func (s *scanner) object(i, depth int, onPath bool) int {
	if depth == maxNesting {
		return malformed
	}
	s.deepest = max(s.deepest, depth+1)
	b, before := s.data, len(s.found)
	i = skipSpace(b, i+1)
	if byteAt(b, i) == '}' {
		return i + 1
	}
	for byteAt(b, i) == '"' {
		after := skipString(b, i)
		if after == malformed {
			break
		}
		name := b[i:after]
		wanted := onPath && isName(name, s.steps[depth].name)
		if wanted {
			s.found = s.found[:before] // of repeated names the last counts
		}
		i = skipSpace(b, after)
		if byteAt(b, i) != ':' {
			break
		}
		i = skipSpace(b, i+1)
		after = s.value(i, depth+1, wanted)
		if depth == 0 && s.lists && after != malformed {
			s.children = append(s.children, Child{name, b[i:after]})
		}
		i = skipSpace(b, after)
		if byteAt(b, i) != ',' {
			return skipWord(b, i, "}")
		}
		i = skipSpace(b, i+1)
	}
	return malformed
}

func (s *scanner) array(i, depth int, onPath bool) int {
	if depth == maxNesting {
		return malformed
	}
	s.deepest = max(s.deepest, depth+1)
	b := s.data
	i = skipSpace(b, i+1)
	if byteAt(b, i) == ']' {
		return i + 1
	}
	for index := 0; ; index++ {
		wanted := onPath && (s.steps[depth].kind == toAllElements || s.steps[depth].index == index)
		after := s.value(i, depth+1, wanted)
		if depth == 0 && s.lists && after != malformed {
			s.children = append(s.children, Child{Value: b[i:after]})
		}
		i = skipSpace(b, after)
		if byteAt(b, i) != ',' {
			return skipWord(b, i, "]")
		}
		i = skipSpace(b, i+1)
	}
}

// isName reports whether a JSON string stands for the name. An escape is never shorter than its character.
func isName(quoted []byte, name string) bool {
	return len(quoted) >= len(name)+2 && string(Unquote(quoted)) == name
}

// byteAt returns 0 outside b, also for the offset malformed. Valid JSON has no such byte.
func byteAt(b []byte, i int) byte {
	if uint(i) < uint(len(b)) {
		return b[i]
	}
	return 0
}

func skipSpace(b []byte, i int) int {
	for ; ; i++ {
		if c := byteAt(b, i); c > ' ' || c != ' ' && c != '\n' && c != '\t' && c != '\r' {
			return i
		}
	}
}

func skipWord(b []byte, i int, word string) int {
	if i == malformed || len(b)-i < len(word) || string(b[i:i+len(word)]) != word {
		return malformed
	}
	return i + len(word)
}

// skipDigits needs at least one digit.
func skipDigits(b []byte, i int) int {
	begin := i
	for byteAt(b, i)-'0' <= 9 {
		i++
	}
	if i == begin {
		return malformed
	}
	return i
}

func skipNumber(b []byte, i int) int {
	if byteAt(b, i) == '-' {
		i++
	}
	if byteAt(b, i) == '0' {
		i++
	} else {
		i = skipDigits(b, i)
	}
	if byteAt(b, i) == '.' {
		i = skipDigits(b, i+1)
	}
	if c := byteAt(b, i); c != 'e' && c != 'E' {
		return i
	}
	if c := byteAt(b, i+1); c == '+' || c == '-' {
		i++
	}
	return skipDigits(b, i+1)
}

// escaped has the characters for which a backslash and a letter stand.
var escaped = [256]byte{'"': '"', '\\': '\\', '/': '/', 'b': '\b', 'f': '\f', 'n': '\n', 'r': '\r', 't': '\t'}

func skipString(b []byte, i int) int {
	for i++; i < len(b); i++ {
		for ; i+wordBytes < len(b); i += wordBytes {
			w := wordAt(b, i)
			if special := bytesBelow(w^inEachByte*'"', 1) | bytesBelow(w^inEachByte*'\\', 1) | bytesBelow(w, ' '); special != 0 {
				i += bits.TrailingZeros64(special) / 8
				break
			}
		}
		switch c := b[i]; {
		case c == '"':
			return i + 1
		case c < ' ':
			return malformed
		case c != '\\':
		case escaped[byteAt(b, i+1)] != 0 || codeUnit(b[i:]) != malformed:
			i++
		default:
			return malformed
		}
	}
	return malformed
}

const codeUnitBytes = len(`\u0000`)

// codeUnit returns the number of the escape \uXXXX at the beginning of b, or malformed.
func codeUnit(b []byte) rune {
	if len(b) < codeUnitBytes || b[0] != '\\' || b[1] != 'u' {
		return malformed
	}
	n, err := strconv.ParseUint(string(b[2:codeUnitBytes]), 16, 16)
	if err != nil {
		return malformed
	}
	return rune(n)
}

// Unquote returns the text of a valid JSON string, as a part of it if it has no escapes. Half a
// surrogate pair becomes U+FFFD.
func Unquote(quoted []byte) []byte {
	b := quoted[1 : len(quoted)-1]
	if bytes.IndexByte(b, '\\') < 0 {
		return b
	}
	text, _ := jsontext.AppendUnquote(make([]byte, 0, len(b)), quoted)
	return text
}

// WithPlainStrings returns valid JSON with only the escapes that JSON requires, each in its shortest form.
func WithPlainStrings(data []byte) []byte {
	if !mayHaveLongEscape(data) {
		return data
	}
	plain := make([]byte, 0, len(data))
	for {
		start := bytes.IndexByte(data, '"')
		if start < 0 {
			return append(plain, data...)
		}
		end := skipString(data, start)
		if end == malformed {
			return append(plain, data...)
		}
		if mayHaveLongEscape(data[start:end]) {
			plain, _ = jsontext.AppendQuote(append(plain, data[:start]...), Unquote(data[start:end])) // invalid UTF-8 becomes U+FFFD
		} else {
			plain = append(plain, data[:end]...)
		}
		data = data[end:]
	}
}

// mayHaveLongEscape reports whether JSON has \u or \/. Each other escape is required, and has no shorter form.
func mayHaveLongEscape(b []byte) bool {
	for {
		at := bytes.IndexByte(b, '\\')
		if at < 0 || at+1 == len(b) {
			return false
		}
		if b[at+1] == 'u' || b[at+1] == '/' {
			return true
		}
		b = b[at+2:]
	}
}
