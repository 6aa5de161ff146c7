package importer

import (
	"bufio"
	"bytes"
	"encoding/csv"
	"encoding/json"
	"errors"
	"io"

	"golang.org/x/text/encoding/unicode"
)

// The first bytes of text, by its encoding.
const (
	markUTF8   = "\xef\xbb\xbf"
	markUTF16B = "\xfe\xff"
	markUTF16L = "\xff\xfe"
)

// textOf returns the text of r as UTF-8 without a byte-order mark, unpacked if it is
// packed with gzip or zstd. plain says that r had such text already.
func textOf(r io.Reader) (text *bufio.Reader, plain bool, err error) {
	raw := bufio.NewReaderSize(r, inputBuffer)
	if text, err = unpack(raw); err != nil {
		return nil, false, err
	}
	begin := beginning(text, 2)
	if isTar(beginning(text, text.Buffered())) {
		return nil, false, errTar
	}
	order := unicode.LittleEndian
	switch {
	case len(begin) < 2:
		return text, text == raw, nil
	case string(begin) == markUTF16B, begin[0] == 0:
		order = unicode.BigEndian
	case string(begin) == markUTF16L, begin[1] == 0:
	default:
		if string(beginning(text, 3)) == markUTF8 {
			_, err = text.Discard(len(markUTF8))
		}
		return text, text == raw, err
	}
	decoded := unicode.UTF16(order, unicode.UseBOM).NewDecoder().Reader(text)
	return bufio.NewReaderSize(decoded, inputBuffer), false, nil
}

// beginning returns the first n bytes, fewer where there are no more. An error comes
// again at the next read.
func beginning(r *bufio.Reader, n int) []byte {
	b, _ := r.Peek(n)
	return b
}

// errCSV is the error for a table. Only its owner knows the meaning of the columns.
var errCSV = errors.New("the input is CSV: " + giveType)

const giveType = "give the events' type with --type or --type-column; --dry-run shows the columns"

// unitsOf cuts text into lines or into JSON values, by how it begins.
func unitsOf(text *bufio.Reader) (u units, lines bool, err error) {
	_ = beginning(text, 1) // waits for some input; more of it may be long in coming
	begin := beginning(text, text.Buffered())
	u, lines = jsonUnits(text, begin)
	if lines && isTable(begin) {
		return nil, false, errCSV
	}
	return u, lines, nil
}

// jsonUnits is unitsOf for a text that is no table.
func jsonUnits(text *bufio.Reader, begin []byte) (_ units, lines bool) {
	switch first := bytes.TrimSpace(begin); {
	case bytes.HasPrefix(first, []byte("[")):
		return newValueReader(text, true), false
	case goesOverLines(first):
		return newValueReader(text, false), false
	}
	return newLineReader(text), true
}

// goesOverLines reports whether b begins with a JSON object that does not end on its
// first line, or whose line ends with a CR alone. An object that a mistake ends counts
// as a line.
func goesOverLines(b []byte) bool {
	var value json.RawMessage
	first := json.NewDecoder(bytes.NewReader(b))
	err := first.Decode(&value)
	if errors.Is(err, io.ErrUnexpectedEOF) {
		value = b
	} else if err != nil {
		return false
	}
	rest := b[min(first.InputOffset(), int64(len(b))):]
	bareCR := len(rest) > 1 && rest[0] == '\r' && rest[1] != '\n'
	return bytes.HasPrefix(value, []byte("{")) && (bareCR || bytes.ContainsAny(value, "\r\n"))
}

// isTable reports whether b begins with rows of the same number of columns, none of
// which is JSON.
func isTable(b []byte) bool {
	if end := bytes.LastIndexByte(b, '\n'); end >= 0 {
		b = b[:end] // the last row may not be whole
	}
	for line := range bytes.Lines(b) {
		if line = bytes.TrimSpace(line); len(line) > 0 && (line[0] == '{' || line[0] == '[') {
			return false
		}
	}
	for _, comma := range ",;\t" {
		rows := csv.NewReader(bytes.NewReader(b))
		rows.Comma = comma
		if all, err := rows.ReadAll(); err == nil && len(all) > 0 && len(all[0]) > 1 {
			return true
		}
	}
	return false
}
