package workflow

import (
	"bytes"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

const barWidth = 32

// bar draws a span within the whole.
func bar(t *explain.Timeline, begin, end time.Time) string {
	whole := max(t.End.Sub(t.Begin), 1)
	cell := func(at time.Time) int {
		return int(float64(at.Sub(t.Begin)) / float64(whole) * barWidth)
	}
	lo := min(max(cell(begin), 0), barWidth-1)
	hi := min(max(cell(end), lo+1), barWidth)
	return strings.Repeat("·", lo) + strings.Repeat("█", hi-lo) + strings.Repeat("·", barWidth-hi)
}

func writeTimeline(out *bytes.Buffer, t *explain.Timeline) {
	table := output.NewTable(out)
	fmt.Fprintln(table, "WHAT\tNAME\tNO\tTRIES\tAT\tTOOK\t\tSTATE")
	for _, item := range t.Items {
		end, took, state := item.End, "", t.StateOf(&item)
		if end.IsZero() {
			end = t.End
		}
		if !item.Begin.Equal(item.End) {
			took = explain.ShortDuration(end.Sub(item.Begin))
		}
		fmt.Fprintf(table, "%s\t%s\t%s\t%s\t+%s\t%s\t%s\t%s\n", item.Kind, explain.Printable(item.Name), unlessZero(item.Seq),
			unlessZero(uint64(item.Tries)), explain.ShortDuration(item.Begin.Sub(t.Begin)), took, bar(t, item.Begin, end), explain.Printable(state))
	}
	_ = table.Flush() // into memory
}

func unlessZero(n uint64) string {
	if n == 0 {
		return ""
	}
	return fmt.Sprint(n)
}
