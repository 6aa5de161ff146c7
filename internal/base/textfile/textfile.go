package textfile

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// Byte-order marks.
const (
	markUTF8   = "\xef\xbb\xbf"
	markBig    = "\xfe\xff"
	markLittle = "\xff\xfe"
)

// EncodingError says that a file is neither UTF-8 nor UTF-16.
type EncodingError struct {
	Line int // of the first byte that is not UTF-8
}

// Error implements error. It quotes nothing, because the file may hold a secret.
func (e *EncodingError) Error() string {
	return fmt.Sprintf("line %d is not UTF-8, but perhaps Windows-1252 (ANSI): save the file as UTF-8", e.Line)
}

// Decode returns a text file in UTF-8 without a byte-order mark. It reads UTF-8 and UTF-16, with or
// without a mark. For any other encoding it returns the bytes after the mark, and an *EncodingError.
func Decode(b []byte) ([]byte, error) {
	if len(b) >= 2 && (b[0] == 0) != (b[1] == 0) { // UTF-16 that begins with an ASCII character
		if text, ok := fromUTF16(b, b[0] == 0); ok {
			return text, nil
		}
	}
	b = bytes.TrimPrefix(Unmark(b), []byte(markUTF8))
	if utf8.Valid(b) {
		return b, nil
	}
	wrong := &EncodingError{}
	for line := range bytes.Lines(b) {
		wrong.Line++
		if !utf8.Valid(line) {
			break
		}
	}
	return b, wrong
}

// Unmark is Decode for data that may be binary. It converts only valid text that begins with a
// byte-order mark, and returns all other data unchanged.
func Unmark(b []byte) []byte {
	if text, ok := bytes.CutPrefix(b, []byte(markUTF8)); ok && utf8.Valid(text) {
		return text
	}
	if big := bytes.HasPrefix(b, []byte(markBig)); big || bytes.HasPrefix(b, []byte(markLittle)) {
		if text, ok := fromUTF16(b[len(markBig):], big); ok {
			return text
		}
	}
	return b
}

// fromUTF16 reports false for binary data.
func fromUTF16(b []byte, bigEndian bool) ([]byte, bool) {
	if len(b)%2 != 0 {
		return nil, false
	}
	var order binary.ByteOrder = binary.LittleEndian
	if bigEndian {
		order = binary.BigEndian
	}
	units := make([]uint16, len(b)/2)
	for i := range units {
		units[i] = order.Uint16(b[2*i:])
	}
	text := string(utf16.Decode(units))
	return []byte(text), !strings.ContainsAny(text, "\x00\ufffd")
}
