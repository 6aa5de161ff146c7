package output

import (
	"fmt"
	"io"
	"strconv"
	"text/tabwriter"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/explain"
)

// TimeOrNil returns nil for the zero time, so that JSON can omit it.
func TimeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// Mebibytes formats a number of bytes, such as "1.5 MiB".
func Mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

// NewTable returns a writer that aligns cells which are separated by tabs. The caller flushes it.
func NewTable(out io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
}

// RowWriter returns a function that adds a name and its value to a table, unless the value is "".
func RowWriter(table io.Writer) func(name string, value any) {
	return func(name string, value any) {
		if value != "" {
			fmt.Fprintf(table, "%s\t%s\n", name, explain.Printable(fmt.Sprint(value)))
		}
	}
}

// The forms of output.
const (
	Text  = "text"
	JSON  = "json"
	JSONL = "jsonl"
)

// WrapWrite adds to an error that it occurred while writing the output. It returns nil for nil.
func WrapWrite(err error) error {
	if err != nil {
		return fmt.Errorf("write output: %w", err)
	}
	return nil
}

// FieldJSON returns a field's value as encoding/json takes it.
func FieldJSON(f event.SubscriptionField) any {
	switch v := f.Value.(type) {
	case *int64:
		return strconv.FormatInt(*v, 10)
	case *time.Duration:
		return v.String()
	case *[]time.Duration:
		return formatDurations(*v)
	}
	return f.Value
}

// formatDurations are durations as Go writes them, for JSON.
func formatDurations(durations []time.Duration) []string {
	texts := make([]string, len(durations))
	for i, d := range durations {
		texts[i] = d.String()
	}
	return texts
}

// AttemptJSON is the JSON form of a failed delivery attempt.
type AttemptJSON struct {
	Time   time.Time `json:"time"`
	Reason string    `json:"reason"`
}
