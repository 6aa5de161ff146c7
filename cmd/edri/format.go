package main

import (
	"fmt"
	"io"
	"text/tabwriter"
	"time"

	"github.com/edri-io/edri/internal/ui/explain"
)

// Short names for what nearly every command uses.
var (
	printable     = explain.Printable
	preview       = explain.Preview
	shellWord     = explain.ShellWord
	formatTime    = explain.Time
	runName       = explain.RunName
	unlessNone    = explain.UnlessNone
	shortDuration = explain.ShortDuration
)

func timeOrNil(t time.Time) *time.Time {
	if t.IsZero() {
		return nil
	}
	return &t
}

// texts returns the text of each element of a list.
func texts[T fmt.Stringer](list []T) []string {
	var all []string
	for _, x := range list {
		all = append(all, x.String())
	}
	return all
}

func mebibytes(n int64) string { return fmt.Sprintf("%.1f MiB", float64(n)/(1<<20)) }

// newTable returns a writer that aligns cells which are separated by tabs. The caller flushes it.
func newTable(out io.Writer) *tabwriter.Writer {
	return tabwriter.NewWriter(out, 0, 0, 2, ' ', 0)
}

// rowWriter returns a function that adds a name and its value to a table, unless the value is "".
func rowWriter(table io.Writer) func(name string, value any) {
	return func(name string, value any) {
		if value != "" {
			fmt.Fprintf(table, "%s\t%s\n", name, printable(fmt.Sprint(value)))
		}
	}
}
