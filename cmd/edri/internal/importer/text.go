package importer

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"regexp"

	"golang.org/x/text/encoding"

	"github.com/edri-io/edri/internal/base/textfile"
)

// textOf unpacks r if it is packed with gzip or zstd, and returns its text as UTF-8. Parquet stays as it is.
func textOf(r io.Reader, e encoding.Encoding) (text *bufio.Reader, packed bool, err error) {
	raw := bufio.NewReaderSize(r, inputBuffer)
	content, err := unpack(raw)
	if err != nil {
		return nil, false, err
	}
	_ = beginning(content, 1) // waits for some input
	switch begin := beginning(content, content.Buffered()); {
	case isTar(begin):
		return nil, false, errTar
	case isParquet(begin):
		return content, content != raw, nil
	}
	return bufio.NewReaderSize(textfile.NewReader(content, e), inputBuffer), content != raw, nil
}

// openText returns the text of the whole input from its beginning.
func (im *Import) openText(ctx context.Context) (io.Reader, error) {
	// Both sides of the decompression look at ctx, since either may read much and return little.
	text, _, err := textOf(cancelable(ctx, io.NewSectionReader(im.content, 0, im.content.Size())), im.encoding)
	return cancelable(ctx, text), err
}

// readText reads the whole input, and fails only if that is no text. The import meets other errors again.
func (im *Import) readText(ctx context.Context) error {
	text, err := im.openText(ctx)
	if err == nil {
		_, err = io.Copy(io.Discard, text)
	}
	if encodingError(err) == nil {
		return nil
	}
	return err
}

// encodingError returns nil for other errors.
func encodingError(err error) *textfile.EncodingError {
	wrong, _ := errors.AsType[*textfile.EncodingError](err)
	return wrong
}

// isCut reports whether the input ends within a character, as a file may that is still being written.
func isCut(err error) bool { return encodingError(err) != nil && encodingError(err).Cut }

func askForEncoding(err error) error {
	return fmt.Errorf("%w, or give --encoding if the whole file has another encoding, such as windows-1252 or utf-16le", encodingError(err))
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
func unitsOf(text *bufio.Reader, begin []byte) (_ units, lines bool) {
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

var tableFile = regexp.MustCompile(`(?i)\.[ct]sv(\.gz|\.zst)?$`)

// isTable reports whether a text without a line of JSON has a separator, or the name of a table.
func isTable(path string, begin []byte) bool {
	return !opensValue.Match(begin) && (bytes.ContainsAny(begin, ",;\t") || tableFile.MatchString(path)) && len(bytes.TrimSpace(begin)) > 0
}
