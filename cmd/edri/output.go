package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
)

// listWriter writes a list of things one by one, in the form that was asked for:
// text lines, lines of JSON, or one JSON array.
type listWriter struct {
	form  string
	out   *bufio.Writer
	count int
	buf   []byte
}

func newListWriter(w io.Writer, form string) *listWriter {
	return &listWriter{form: form, out: bufio.NewWriterSize(w, 64<<10)}
}

// heading writes a line that is not an item. Close reports a failed write.
func (l *listWriter) heading(format string, args ...any) {
	_, _ = fmt.Fprintf(l.out, format+"\n", args...)
}

// item writes one thing; text and encoded append its two forms.
func (l *listWriter) item(text, encoded func([]byte) ([]byte, error)) error {
	l.buf = l.buf[:0]
	render := encoded
	switch {
	case l.form == outputText:
		render = text
	case l.form == outputJSON && l.count == 0:
		l.buf = append(l.buf, "[\n"...)
	case l.form == outputJSON:
		l.buf = append(l.buf, ",\n"...)
	}
	l.count++
	var err error
	if l.buf, err = render(l.buf); err != nil {
		return err
	}
	if l.form != outputJSON {
		l.buf = append(l.buf, '\n')
	}
	_, err = l.out.Write(l.buf)
	return wrapWrite(err)
}

func (l *listWriter) flush() error { return wrapWrite(l.out.Flush()) }

// close ends the list, also one that an error cut short.
func (l *listWriter) close() error {
	if l.form == outputJSON {
		end := "\n]\n"
		if l.count == 0 {
			end = "[]\n"
		}
		if _, err := l.out.WriteString(end); err != nil {
			return wrapWrite(err)
		}
	}
	return l.flush()
}

func wrapWrite(err error) error {
	if err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// event writes one event.
func (l *listWriter) event(e *event.Recorded) error {
	return l.item(
		func(b []byte) ([]byte, error) { return appendEventLine(b, e), nil },
		func(b []byte) ([]byte, error) { return e.AppendJSON(b), nil },
	)
}

// appendEventLine is an event on one line for people. The subject, such as the key that was
// changed, follows the type, unless the stream's name ends with it.
func appendEventLine(b []byte, e *event.Recorded) []byte {
	about := e.Type
	if !strings.HasSuffix(e.Stream, e.Subject) {
		about += " " + e.Subject
	}
	return fmt.Appendf(b, "%d  %s  %s @%d  %s  %s  %s", e.Position, formatTime(e.Stamp), printable(e.Stream), e.Revision,
		printable(about), printable(e.ID), preview(e.Data))
}

// writeEvent writes all of one event for people.
func writeEvent(w io.Writer, e *event.Recorded) error {
	var out bytes.Buffer
	table := newTable(&out)
	row := rowWriter(table)
	row("position", e.Position.String())
	row("stream", e.Stream)
	row("revision", e.Revision.String())
	row("committed", e.Stamp.UTC().Format(time.RFC3339Nano))
	row("actor", e.Actor)
	if e.Cause != 0 {
		row("cause", e.Cause.String())
	}
	row("origin", e.Origin)
	row("route", strings.Join(e.Route, ", "))
	row("id", e.ID)
	row("source", e.Source)
	row("type", e.Type)
	row("subject", e.Subject)
	if !e.Time.IsZero() {
		row("time", e.Time.UTC().Format(time.RFC3339Nano))
	}
	row("datacontenttype", e.DataContentType)
	row("dataschema", e.DataSchema)
	for _, name := range slices.Sorted(maps.Keys(e.Extensions)) {
		row(name, e.Extensions[name].String())
	}
	if err := table.Flush(); err != nil {
		return wrapWrite(err)
	}
	if e.Data != nil {
		out.WriteString("\n" + shownData(e.Data) + "\n")
	}
	_, err := w.Write(out.Bytes())
	return wrapWrite(err)
}

// shownData is an event's data in full for people.
func shownData(data []byte) string {
	var indented bytes.Buffer
	switch {
	case !utf8.Valid(data):
		return fmt.Sprintf("(%d bytes that are not text; --output json has them)", len(data))
	case json.Indent(&indented, data, "", "  ") == nil:
		data = indented.Bytes()
	}
	lines := strings.Split(strings.TrimRight(string(data), "\n"), "\n")
	for i, line := range lines {
		lines[i] = printable(line)
	}
	return strings.Join(lines, "\n")
}

// writeDeleted says that a thing of a kind, such as a bucket, is deleted.
func (a *app) writeDeleted(kind, name string) error {
	return a.writeDone(struct {
		Name string `json:"name"`
	}{name}, "%s %s is deleted", kind, printable(name))
}

// writeJSON writes one value: indented as json, on one line as jsonl. A slice has a line for each
// element in jsonl.
func (a *app) writeJSON(v any) error {
	_, encoded := v.(json.RawMessage)
	if list := reflect.ValueOf(v); a.output == outputJSONL && list.Kind() == reflect.Slice && !encoded {
		for i := range list.Len() {
			if err := a.writeJSON(list.Index(i).Interface()); err != nil {
				return err
			}
		}
		return nil
	}
	encoder := json.NewEncoder(a.stdout)
	encoder.SetEscapeHTML(false)
	if a.output == outputJSON {
		encoder.SetIndent("", "  ")
	}
	return wrapWrite(encoder.Encode(v))
}

// writeDone writes the result of a command: a line of text for people, or the value as JSON.
func (a *app) writeDone(value any, format string, args ...any) error {
	if a.output != outputText {
		return a.writeJSON(value)
	}
	_, err := fmt.Fprintf(a.stdout, format+"\n", args...)
	return wrapWrite(err)
}

// appendJSONLine appends v on one line.
func appendJSONLine(b []byte, v any) ([]byte, error) {
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(v); err != nil {
		return b, fmt.Errorf("encode output: %w", err)
	}
	return append(b, strings.TrimSuffix(text.String(), "\n")...), nil
}

// note writes a line for people to standard error.
func (a *app) note(line string) { fmt.Fprintln(a.stderr, line) }

// warn writes warnings to standard error, where no program takes them for output.
func (a *app) warn(warnings []string) {
	for _, w := range warnings {
		a.note("edri: warning: " + printable(w))
	}
}
