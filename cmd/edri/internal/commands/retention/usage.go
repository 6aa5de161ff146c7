package retention

import (
	"fmt"
	"io"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/server/explain"
)

// shownShares of each kind are printed as text.
const shownShares = 5

// writeUsage adds the largest shares of each kind to a table.
func writeUsage(table io.Writer, u *explain.Usage) {
	for _, kind := range []struct {
		title  string
		shares []explain.Share
	}{{"CATEGORY", u.Categories}, {"TYPE", u.Types}, {"SOURCE", u.Sources}} {
		if len(kind.shares) == 0 {
			return
		}
		fmt.Fprintf(table, "\n%s\tEVENTS\tSIZE\tSHARE\n", kind.title)
		for _, s := range explain.Largest(kind.shares, shownShares) {
			fmt.Fprintf(table, "%s\t%d\t%s\t%.0f%%\n", explain.Printable(s.Name), s.Events, output.Mebibytes(int64(s.Bytes)), s.Percent)
		}
	}
}
