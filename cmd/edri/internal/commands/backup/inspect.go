package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/server/backups"
	"github.com/edri-io/edri/server/explain"
)

// InspectCommand returns the command `edri inspect`.
func InspectCommand(a *app.App) *cobra.Command {
	var keyFile string
	cmd := &cobra.Command{
		Use:   "inspect PATH",
		Short: "Describe and check a data directory or a backup, offline",
		Long: `Check every page, row, record and digest of a data directory or a backup file. The
command changes nothing. If it finds corruption, it names each corrupt file or part, and the
exit code is 11.

Stop a node before you inspect its directory. For a running node, use
'edri cluster status'.

The reported event positions and Raft index describe the data that the node last flushed
to disk. A node that was killed recovers later writes from its Raft log when it starts.`,
		Example: `  edri inspect /var/lib/edri
  edri inspect monday.edri --output json`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error { return inspect(ctx, a, args[0], keyFile) }),
	}
	keyFileFlag(cmd, &keyFile)
	return cmd
}

func inspect(ctx context.Context, a *app.App, path, keyFile string) error {
	i, err := backups.InspectWithKey(ctx, path, keyFile)
	if err != nil && !errors.Is(err, backups.ErrDamaged) || i.Kind == "" {
		return err
	}
	stateUnknown := !i.Sound && i.Index == 0 && i.Last == 0
	if stateUnknown {
		i.First, i.Last, i.Events = intactEvents(i.Segments)
	}
	if a.Output != output.Text {
		return errors.Join(a.WriteJSON(i), err)
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintf(table, "%s\t%s\n", i.Kind, explain.Printable(i.Path))
	if i.Created != nil {
		fmt.Fprintf(table, "id\t%s, taken %s\n", i.ID, i.Created.Format(time.RFC3339))
	}
	fmt.Fprintf(table, "node\t%s\n", explain.Printable(i.Node))
	if stateUnknown {
		writeUnknownState(table, i)
	} else {
		fmt.Fprintf(table, "epoch\t%s\n", i.Epoch)
		fmt.Fprintf(table, "applied\tindex %d, term %d\n", i.Index, i.Term)
		fmt.Fprintf(table, "positions\t%d to %d, %s\n", i.First, i.Last, plural.Count(i.Events, "event"))
	}
	if l := i.RaftLog; l != nil {
		fmt.Fprintf(table, "raft log\tindex %d to %d, current term %d, %s in %s%s\n",
			l.First, l.Last, l.Term, output.Mebibytes(l.Bytes), plural.Count(l.Segments, "segment"), map[bool]string{true: ", torn at its end"}[l.Torn])
	}
	for _, m := range i.Members {
		fmt.Fprintf(table, "member\t%s at %s%s\n", explain.Printable(m.ServerID), explain.Printable(m.RaftAddress), map[bool]string{false: ", no voter"}[m.Voter])
	}
	if len(i.Rows) > 0 {
		fmt.Fprintf(table, "state\t%s\n", tablesLine(i.Rows))
	}
	if len(i.Since) > 0 {
		fmt.Fprintf(table, "needs\t%s\n", explain.Printable(strings.Join(i.Since, ", ")))
	}
	for _, d := range i.Damaged {
		fmt.Fprintf(table, "damaged\t%s: %s\n", explain.Printable(d.Part), explain.Printable(d.Reason))
	}
	fmt.Fprintf(table, "integrity\t%s\n", map[bool]string{true: "sound", false: "damaged"}[i.Sound])
	if werr := table.Flush(); werr != nil {
		return output.WrapWrite(werr)
	}
	return errors.Join(writeSegments(a, i.Segments), err)
}

// intactEvents returns the range and the number of the events in the segments that are not damaged.
func intactEvents(segments []backups.InspectedSegment) (first, last event.Position, count uint64) {
	for _, s := range segments {
		if s.Note == "damaged" || s.Last < s.First {
			continue
		}
		if count == 0 {
			first = s.First
		}
		last = s.Last
		count += uint64(s.Last-s.First) + 1
	}
	return first, last, count
}

// writeUnknownState writes the lines that normally come from the state. Zeros would suggest that the node has no data.
func writeUnknownState(table io.Writer, i backups.Inspection) {
	positions := "unknown"
	if i.Events > 0 {
		positions = fmt.Sprintf("%d to %d, %s in intact files", i.First, i.Last, plural.Count(i.Events, "event"))
	}
	fmt.Fprintf(table, "epoch\tunknown\napplied\tunknown\npositions\t%s\n", positions)
}

// tablesLine says how many rows the tables have.
func tablesLine(rows map[string]int) string {
	var parts []string
	for _, name := range slices.Sorted(maps.Keys(rows)) {
		if !strings.HasPrefix(name, "~") {
			parts = append(parts, fmt.Sprintf("%s %d", name, rows[name]))
		}
	}
	return strings.Join(parts, ", ") + " rows"
}

func writeSegments(a *app.App, segments []backups.InspectedSegment) error {
	if len(segments) == 0 {
		return nil
	}
	table := output.NewTable(a.Stdout)
	fmt.Fprintln(table, "\nFIRST\tLAST\tRECORDS\tSEALED\tDIGEST\tIN\tNOTE")
	for _, s := range segments {
		fmt.Fprintf(table, "%d\t%d\t%s\t%v\t%.16s\t%s\t%s\n", s.First, s.Last, output.Mebibytes(s.Bytes), s.Sealed, s.Digest, explain.Printable(s.In), s.Note)
	}
	return output.WrapWrite(table.Flush())
}
