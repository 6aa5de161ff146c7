package events

import (
	"context"
	"errors"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/importer"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/server/explain"
)

// defaultImportTimeout is longer than that of other commands: an import that
// waits for a cluster to come back saves its user the next run.
const defaultImportTimeout = 2 * time.Minute

func importCommand(a *app.App) *cobra.Command {
	var cfg importer.Config
	cmd := &cobra.Command{
		Use:   "import FILE|-",
		Short: "Import CloudEvents, plain JSON records, CSV or exported Parquet files",
		Long: `Import CloudEvents in JSON from FILE, or from standard input if FILE is -. Events may be
one per line, in arrays or spread over several lines. The input may be compressed with
gzip or zstd. To import from standard input, you must give --producer. The text must be
UTF-8, begin with a byte-order mark, or have the encoding that --encoding names.
Concatenated compressed files are supported, as are files from pigz, bgzip and pzstd. A
file compressed with the zstd option --long can take up to 2 GiB of memory to read. If
lines end with only a carriage return (CR), the import stops at the first JSON syntax
error. Convert such line endings with tr '\r' '\n'.

If a compressed file is truncated, the events in its intact part are stored, and the exit
code is 1. Import an intact copy to add the rest. A last line without a line feed is
imported only if it is a complete event, so you can import a file that is still being
written.

The import survives failovers. If the cluster is unavailable, the command retries for 2
minutes, or for --timeout if you set it.

After an interruption or a correction of the file, run the same command again. Only
missing events are added, so nothing is stored twice. Lines that the cluster has refused
are reported again.

Bad lines do not stop the import. The command prints the first ten bad lines, and adds all
bad lines to FILE.rejected. Correct the lines in FILE.rejected, and import that file.

The cluster saves the import's progress under a producer name. By default the name is
derived from the file's content. If you choose a fixed name with --producer, you can
append lines to the input later, and run the command again to import only the new lines. A
cluster keeps up to 100,000 names; 'edri producers' lists and deletes them.

An event exported from another cluster goes to a stream with its original name. Events
that edri itself wrote are left out. If an exported event has no "time" attribute, the
import sets the attribute to the original commit time. The added time changes the
idempotency keys (effect ids) that handlers get for the event. With --keep-times, no time
is added. Use this flag when you import events that were lost in a restore, so that their
idempotency keys stay the same. In a restored cluster, such an event stops the import
until you give --keep-times or --add-times.

With --strict, the import stops at the first bad line and stores nothing after it. This
is much slower, because each line waits for the previous one. If the cluster rejected the
bad line, running the import again continues after that line.

FILE may also be a Parquet file or a directory that 'edri events export' has written.

` + importTableHelp,
		Example: `  edri events import events.ndjson
  edri events import history.json.gz
  edri events import orders.csv --dry-run
  edri events import orders.csv --type order.placed --id-column order --time-column placed
  edri events import clicks.jsonl --type click --subject-column user.id --fail-on-warning
  edri events import lake
  journal-export | edri events import - --producer journal`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&cfg.Producer, "producer", "", "name under which the cluster saves the progress; default derived from the file's content; required for standard input, except for CSV and plain JSON records")
	flags.StringVar(&cfg.Rejected, "rejected", "", "file that collects the bad lines; default FILE.rejected")
	flags.BoolVar(&cfg.Strict, "strict", false, "stop at the first bad line")
	flags.BoolVar(&cfg.FailOnWarning, "fail-on-warning", false, "store nothing if there is a warning about the columns, unless --silence names it")
	flags.BoolVar(&cfg.KeepTimes, "keep-times", false, "do not add a time to exported events that have none, so that their idempotency keys (effect ids) do not change")
	flags.BoolVar(&cfg.AddTimes, "add-times", false, "add a time to exported events that have none, even in a cluster that was restored from a backup")
	cmd.MarkFlagsMutuallyExclusive("keep-times", "add-times")
	flags.BoolVar(&cfg.NewRows, "new-rows", false, "rows: store the rows as new events, even if they resemble the rows of an earlier import")
	encodingName := flags.String("encoding", "", "encoding of an input that is not UTF-8 and has no byte-order mark, such as windows-1252")
	flags.BoolVarP(&cfg.Quiet, "quiet", "q", false, "do not show progress")
	tableOptions := addTableFlags(flags)
	dryRun := flags.Bool("dry-run", false, "rows: show each column's type, the first event and the bad rows, and store nothing")
	cmd.RunE = a.Action(func(ctx context.Context, args []string) error {
		if !cmd.Flags().Changed("timeout") {
			a.Timeout = defaultImportTimeout
		}
		cfg.Encoding = encodingNamed(*encodingName)
		if cfg.Encoding == nil && *encodingName != "" {
			return cli.Usagef("--encoding %q: is unknown; give a name such as windows-1250, macintosh or shift_jis", *encodingName)
		}
		cfg.Path = args[0]
		cfg.Table = tableOptions()
		if *dryRun {
			return keepLines(previewImport(ctx, a, cfg))
		}
		return keepLines(importFile(ctx, a, cfg))
	})
	return cmd
}

// keepLines shows each of a file's doubts on a line of its own.
func keepLines(err error) error {
	if err == nil {
		return nil
	}
	return app.KeepLines(err)
}

// encodingNamed returns nil for an unknown name.
func encodingNamed(name string) encoding.Encoding {
	e, err := htmlindex.Get(name)
	if err != nil {
		e, _ = ianaindex.IANA.Encoding(name) // has the code pages of DOS
	}
	return e
}

func importFile(ctx context.Context, a *app.App, cfg importer.Config) error {
	show := output.NewProgress(a.Stderr, cfg.Quiet)
	cfg.Silence = a.Silence()
	cfg.Stdin, cfg.Note, cfg.Printable = a.Stdin, show.Line, explain.Printable
	im, err := importer.Open(ctx, cfg)
	if err != nil {
		return err
	}
	defer im.Close()
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	show.Start(im.Progress)
	total, err := im.Run(ctx, c)
	show.Stop()
	if err == nil || total.Lines > 0 {
		err = errors.Join(err, writeSummary(a, total, show.Elapsed()))
	}
	return total.Explain(err)
}

func writeSummary(a *app.App, s importer.Summary, took time.Duration) error {
	s.Seconds = took.Seconds()
	return a.WriteDone(s, "%s", s.Text(took))
}
