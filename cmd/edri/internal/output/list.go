package output

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"strings"
)

// ListWriter writes a list of things one by one, in the form that was asked for:
// text lines, lines of JSON, or one JSON array.
type ListWriter struct {
	form  string
	out   *bufio.Writer
	Count int
	buf   []byte
}

// NewListWriter returns a writer for the form Text, JSON or JSONL. The caller closes it.
func NewListWriter(w io.Writer, form string) *ListWriter {
	return &ListWriter{form: form, out: bufio.NewWriterSize(w, 64<<10)}
}

// Heading writes a line that is not an item. Close reports a failed write.
func (l *ListWriter) Heading(format string, args ...any) {
	_, _ = fmt.Fprintf(l.out, format+"\n", args...)
}

// Item writes one thing; text and encoded append its two forms.
func (l *ListWriter) Item(text, encoded func([]byte) ([]byte, error)) error {
	l.buf = l.buf[:0]
	render := encoded
	switch {
	case l.form == Text:
		render = text
	case l.form == JSON && l.Count == 0:
		l.buf = append(l.buf, "[\n"...)
	case l.form == JSON:
		l.buf = append(l.buf, ",\n"...)
	}
	l.Count++
	var err error
	if l.buf, err = render(l.buf); err != nil {
		return err
	}
	if l.form != JSON {
		l.buf = append(l.buf, '\n')
	}
	_, err = l.out.Write(l.buf)
	return WrapWrite(err)
}

// Flush writes the buffered items.
func (l *ListWriter) Flush() error { return WrapWrite(l.out.Flush()) }

// Close ends the list, also one that an error cut short.
func (l *ListWriter) Close() error {
	if l.form == JSON {
		end := "\n]\n"
		if l.Count == 0 {
			end = "[]\n"
		}
		if _, err := l.out.WriteString(end); err != nil {
			return WrapWrite(err)
		}
	}
	return l.Flush()
}

// AppendJSONLine appends v on one line.
func AppendJSONLine(b []byte, v any) ([]byte, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return b, fmt.Errorf("encode output: %w", err)
	}
	return append(b, strings.TrimSuffix(text.String(), "\n")...), nil
}
