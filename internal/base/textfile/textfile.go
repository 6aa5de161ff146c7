package textfile

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// EncodingError says that a file is no text in the expected encoding.
type EncodingError struct {
	Line    int    // of the first bad byte, from 1
	Problem string // such as "is not UTF-8"
	Cut     bool   // the file ends within a character of UTF-8
}

// Error implements error. It quotes nothing, because the file may hold a secret.
func (e *EncodingError) Error() string {
	return fmt.Sprintf("line %d %s: save the file as UTF-8", e.Line, e.Problem)
}

// NewReader returns the text of r in UTF-8, without a byte-order mark. A text without a mark has the given encoding,
// or UTF-8 if that is nil. The reader returns the text up to the first bad byte or NUL, and then an *EncodingError.
// NewReader waits for the first byte.
func NewReader(r *bufio.Reader, unmarked encoding.Encoding) io.Reader {
	first, _ := r.Peek(1) // an error comes again at the next read
	return transform.NewReader(r, newDecoder(first, unmarked))
}

// Decode is NewReader for a whole file in memory. It also removes the marks of joined files, since a mark before a
// certificate hides that certificate. With an error, it returns b itself.
func Decode(b []byte) ([]byte, error) {
	text, _, err := transform.Bytes(newDecoder(b, nil), b)
	if err != nil {
		return b, err
	}
	return bytes.ReplaceAll(text, []byte("\n\ufeff"), []byte("\n")), nil
}

// Unmark is for data that may be binary. It converts only valid text that begins with a
// byte-order mark, and returns all other data unchanged.
func Unmark(b []byte) []byte {
	if len(b) > 0 && b[0] >= firstByteOfUTF8Mark {
		if text, _, err := transform.Bytes(newDecoder(b, nil), b); err == nil {
			return text
		}
	}
	return b
}

const (
	firstByteOfUTF8Mark = 0xef
	// firstByteOfUTF16Mark is 0xfe or 0xff. UTF-8 has neither.
	firstByteOfUTF16Mark = 0xfe
)

func newDecoder(firstBytes []byte, unmarked encoding.Encoding) transform.Transformer {
	check := &checker{converted: unmarked != nil || len(firstBytes) > 0 && firstBytes[0] >= firstByteOfUTF16Mark}
	if unmarked == nil {
		unmarked = encoding.Nop
	}
	return transform.Chain(unicode.BOMOverride(unmarked.NewDecoder()), check)
}

// checker copies valid UTF-8 without NUL, and counts its lines.
type checker struct {
	transform.NopResetter
	converted bool // from another encoding, whose decoder has written U+FFFD for bad bytes
	lines     int  // ended so far, by LF, CR LF or CR
	afterCR   bool
}

// Transform implements transform.Transformer.
func (c *checker) Transform(dst, src []byte, atEOF bool) (written, read int, err error) {
	_, good, err := encoding.UTF8Validator.Transform(dst, src, atEOF)
	problem := ""
	if errors.Is(err, encoding.ErrInvalidUTF8) {
		problem = "is not UTF-8"
	}
	if at := bytes.IndexByte(src[:good], 0); at >= 0 {
		good, problem = at, "has a NUL byte, as binary data and UTF-16 without a byte-order mark have"
	}
	if at := bytes.Index(src[:good], []byte("\ufffd")); c.converted && at >= 0 {
		good, problem = at, "does not fit the file's encoding"
	}
	c.countLines(src[:good])
	if problem != "" {
		err = &EncodingError{Line: c.lines + 1, Problem: problem, Cut: !utf8.FullRune(src[good:])}
	}
	return good, good, err
}

func (c *checker) countLines(text []byte) {
	if len(text) == 0 {
		return
	}
	c.lines += bytes.Count(text, []byte("\n")) + bytes.Count(text, []byte("\r")) - bytes.Count(text, []byte("\r\n"))
	if c.afterCR && text[0] == '\n' {
		c.lines--
	}
	c.afterCR = text[len(text)-1] == '\r'
}
