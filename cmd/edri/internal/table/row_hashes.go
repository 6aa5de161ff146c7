package table

import (
	"bytes"
	"crypto/sha256"
	"encoding/binary"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding/charmap"

	"github.com/edri-io/edri/event"
)

// A mark is a hash of an event's type and of the values in its data. It is the same for a row that was imported with
// other names or another order of columns, another decimal mark, without spaces as separators, or as a string instead
// of a number. Marks are never stored.
//
// Releases before 0.8 read any file that was not UTF-8 as Windows-1252. So a stored character of that code page may
// stand for any character outside ASCII, and marks do not tell such characters apart.

// hashOfWord is the same in each run, so that a repeated command comes to the same result.
func hashOfWord(word []byte) uint64 {
	sum := sha256.Sum256(word)
	return binary.BigEndian.Uint64(sum[:])
}

// StoredMark returns the mark of a stored event.
func StoredMark(e *event.Event) uint64 { return markOf(e, isWestern) }

// RowMarks returns the marks that a row's event has if it was stored as it is, and if it was stored garbled.
func RowMarks(e *event.Event) [2]uint64 { return [2]uint64{markOf(e, isWestern), markOf(e, isForeign)} }

// IDMayVary reports whether a copy of a file may spell an id in another way. Text outside ASCII depends on the encoding,
// and a spreadsheet program rewrites dates, leading zeros and fractions.
func IDMayVary(id string) bool {
	switch {
	case id == "":
		return false
	case isDigits(id):
		return len(id) > 1 && id[0] == '0'
	}
	return strings.ContainsFunc(id, isForeign) || typeOf(id) != typeString
}

func isForeign(r rune) bool { return r >= utf8.RuneSelf }

func isWestern(r rune) bool {
	if !isForeign(r) {
		return false
	}
	_, ok := charmap.Windows1252.EncodeRune(r)
	return ok
}

func markOf(e *event.Event, isUnknown func(rune) bool) uint64 {
	mark := hashOfWord(append(appendWord(nil, e.Type, isUnknown), 0)) // with the 0, it differs from a value
	walkData(e, func(s scalar) { mark += hashOfWords(s.cell(), isUnknown) })
	return mark
}

// walkData visits nothing if an event's data is no JSON.
func walkData(e *event.Event, visit func(scalar)) {
	var compact bytes.Buffer
	if json.Compact(&compact, e.Data) == nil {
		walk(compact.Bytes(), visit)
	}
}

// hashOfWords adds up the hashes of a cell's words.
func hashOfWords(cell string, isUnknown func(rune) bool) (sum uint64) {
	var room [64]byte
	for word := range strings.SplitSeq(strings.TrimSpace(cell), " ") {
		sum += hashOfWord(appendWord(room[:0], word, isUnknown))
	}
	return sum
}

// appendWord leaves out a number's decimal point, its leading zeros, and the zeros that end its fraction.
func appendWord(b []byte, word string, isUnknown func(rune) bool) []byte {
	if whole, fraction, _ := strings.Cut(word, "."); isDigits(strings.TrimPrefix(whole, "-")) && isDigits(fraction) {
		word = whole + strings.TrimRight(fraction, "0")
	} else if len(word) > 1 && word[0] == '0' && isDigits(word) {
		word = strings.TrimLeft(word[:len(word)-1], "0") + word[len(word)-1:]
	}
	for _, r := range word {
		if isUnknown(r) {
			r = utf8.RuneError
		}
		b = utf8.AppendRune(b, r)
	}
	return b
}
