package output

import (
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// Event writes one event.
func (l *ListWriter) Event(e *event.Recorded) error {
	return l.Item(
		func(b []byte) ([]byte, error) { return AppendEventLine(b, e), nil },
		func(b []byte) ([]byte, error) { return e.AppendJSON(b), nil },
	)
}

// AppendEventLine is an event on one line for people. The subject, such as the key that was
// changed, follows the type, unless the stream's name ends with it.
func AppendEventLine(b []byte, e *event.Recorded) []byte {
	about := e.Type
	if !strings.HasSuffix(e.Stream, e.Subject) {
		about += " " + e.Subject
	}
	return fmt.Appendf(b, "%d  %s  %s @%d  %s  %s  %s", e.Position, explain.Time(e.Stamp), explain.Printable(e.Stream), e.Revision,
		explain.Printable(about), explain.Printable(e.ID), explain.Preview(e.Data))
}

// WriteEvent writes all of one event for people.
func WriteEvent(w io.Writer, e *event.Recorded) error {
	var out bytes.Buffer
	table := NewTable(&out)
	row := RowWriter(table)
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
		return WrapWrite(err)
	}
	if e.Data != nil {
		out.WriteString("\n" + ShownData(e.Data) + "\n")
	}
	_, err := w.Write(out.Bytes())
	return WrapWrite(err)
}

// ShownData is an event's data in full for people.
func ShownData(data []byte) string {
	var indented bytes.Buffer
	switch {
	case !utf8.Valid(data):
		return fmt.Sprintf("(%d bytes that are not text; --output json has them)", len(data))
	case json.Indent(&indented, data, "", "  ") == nil:
		data = indented.Bytes()
	}
	lines := strings.Split(strings.TrimRight(string(data), "\n"), "\n")
	for i, line := range lines {
		lines[i] = explain.Printable(line)
	}
	return strings.Join(lines, "\n")
}
