package events

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/edri/internal/flagvalue"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/objects"
	"github.com/edri-io/edri/internal/base/plural"
	"github.com/edri-io/edri/internal/base/shell"
)

const exportHelp = `Write events as Parquet files, for DuckDB, Spark or Trino. Each time you run the command,
it adds the events that are not yet in DEST. Each event is in exactly one file, even if
the command is killed.

DEST is a directory, or s3://BUCKET/PREFIX?endpoint=URL&region=REGION. The endpoint and
region default to the environment variables AWS_ENDPOINT_URL and AWS_REGION. Without an
endpoint, the command uses Amazon S3. The access keys come only from AWS_ACCESS_KEY_ID,
AWS_SECRET_ACCESS_KEY and AWS_SESSION_TOKEN. The keys need permission to put, get, list
and delete objects.

Files are named day=DATE/EPOCH-FIRST-LAST.parquet, where DATE is the day (in UTC) on which
the events were committed. The command starts a new file at 128 MiB and at midnight. With
--follow, the command also finishes the current file at the interval set by --every, and
when you interrupt it. Until a file is finished, it is kept in the temporary directory
(TMPDIR). Each file has the same columns as the "events" table of 'edri sql', with times
in microseconds. The progress is saved in DEST/_export. 'edri retention erase' does not
change exported files.

All exports to the same DEST must use the same cluster, filter and read permissions; --to
and --until may change. If you start an export while another export to DEST is running,
the earlier export fails. An export also fails if the cluster was restored from a backup
that lacks events already in DEST, or if retention or a purge may have deleted events
before their export.

--follow creates a paused subscription named export-ID. This subscription keeps retention
from deleting unexported events, within the limits --max-hold-age and --max-hold-bytes of
the subscription. For --follow, you need the permissions "read" on all selected streams,
"define" and "control" on the subscriptions export-*, and "append" on the streams
dead/export-*. Remove the subscription when you no longer need the export.`

type exportFlags struct {
	filterFlags
	filters *pflag.FlagSet // the flags of filterFlags
	format  string
	repair  bool
	config  export.Config
}

func exportCommand(a *app.App) *cobra.Command {
	f := exportFlags{filters: pflag.NewFlagSet("filters", pflag.ContinueOnError)}
	var cmd *cobra.Command
	cmd = &cobra.Command{
		Use:   "export DEST",
		Short: "Write events as Parquet files to a directory or a bucket",
		Long:  exportHelp + exportRepairHelp,
		Example: `  edri events export lake --type-prefix order.
  edri events export s3://lake/events --format parquet --follow`,
		Args: cobra.ExactArgs(1),
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if f.repair {
				return repairExport(ctx, a, cmd, args[0])
			}
			cfg, err := f.exportConfig(a.Flags.Changed("every"))
			if err != nil {
				return err
			}
			store, err := openDestination(args[0])
			if err != nil {
				return err
			}
			return exportEvents(ctx, a, store, cfg)
		}),
	}
	flags := cmd.Flags()
	f.register(f.filters)
	f.filters.VisitAll(func(flag *pflag.Flag) {
		if !slices.Contains([]string{"limit", "cursor", "consistency", "min-position"}, flag.Name) {
			flags.AddFlag(flag)
		}
	})
	a.AddFailOnWarning(cmd)
	flags.StringVar(&f.format, "format", "parquet", "format of the files")
	flags.BoolVar(&f.config.Follow, "follow", false, "keep exporting new events until interrupted")
	flagvalue.DurationVar(flags, &f.config.Every, "every", export.DefaultEvery, "with --follow, end a file after this time")
	flags.BoolVar(&f.config.AllowGaps, "allow-gaps", false, "print a warning instead of failing if events were deleted before their export")
	flags.BoolVar(&f.repair, "repair", false, "export nothing; repair the files in DEST from releases before 0.6.0")
	return cmd
}

func (f *exportFlags) exportConfig(hasEvery bool) (cfg export.Config, err error) {
	cfg = f.config
	cfg.Filter = f.filterText()
	cfg.Query, err = f.parse()
	switch {
	case err != nil:
		return cfg, err
	case f.format != "parquet":
		return cfg, cli.Usagef("--format %q: must be parquet; for JSON, use 'edri events query --output jsonl'", f.format)
	case hasEvery && !cfg.Follow:
		return cfg, cli.Usagef("--every needs --follow")
	case cfg.Every <= 0:
		return cfg, cli.Usagef("--every: must be more than 0")
	case cfg.Follow && (cfg.Query.To != 0 || f.until != ""):
		return cfg, cli.Usagef("--follow has no end, so it takes neither --to nor --until")
	case cfg.Query.To != 0 && cfg.Query.To < cfg.Query.From:
		return cfg, cli.Usagef("--to %d: is before --from %d", cfg.Query.To, cfg.Query.From)
	}
	return cfg, nil
}

// filterText returns the flags that all runs of an export share. Destinations store the text, so its form is fixed.
func (f *exportFlags) filterText() string {
	var words []string
	f.filters.VisitAll(func(flag *pflag.Flag) {
		value := flag.Value.String()
		if value == flag.DefValue || flag.Name == "to" || flag.Name == "until" {
			return
		}
		if flag.Name == "type" {
			value = strings.Join(slices.Compact(slices.Sorted(slices.Values(f.types))), ",")
		}
		words = append(words, "--"+flag.Name+"="+shell.Word(value))
	})
	return strings.Join(words, " ")
}

func openDestination(place string) (objects.Store, error) {
	if place == "-" {
		return nil, cli.Usagef("DEST: must be a folder or a bucket; 'edri events query' writes to standard output")
	}
	store, err := objects.Open(place, objects.FromEnvironment())
	switch {
	case errors.Is(err, objects.ErrNoCredentials):
		return nil, cli.Usagef("%w; set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY", err)
	case err != nil:
		return nil, cli.Usagef("DEST: %w", err)
	}
	return store, nil
}

func exportEvents(ctx context.Context, a *app.App, store objects.Store, cfg export.Config) error {
	connect := a.ConnectToStay
	if !cfg.Follow {
		connect = func() (*client.Client, error) { return a.Connect(a.Timeout) }
	}
	c, err := connect()
	if err != nil {
		return err
	}
	defer c.Close()
	out := output.NewListWriter(a.Stdout, a.Output)
	events := 0
	cfg.Silence = a.Silence()
	cfg.FailOnWarning = a.FailOnWarning
	cfg.Warn = func(warning string) { a.WarnOperator(warning) }
	cfg.Wrote = func(file export.File) error {
		events += file.Events
		err := out.Item(
			func(b []byte) ([]byte, error) {
				return fmt.Appendf(b, "%s  %s", file.Name, plural.Count(file.Events, "event")), nil
			},
			func(b []byte) ([]byte, error) { return output.AppendJSONLine(b, file) },
		)
		return cmp.Or(err, out.Flush())
	}
	through, err := export.Run(ctx, c, store, cfg)
	if err == nil || out.Count > 0 {
		err = cmp.Or(err, out.Close())
	}
	if err == nil {
		a.Note(fmt.Sprintf("exported %s in %s, up to position %d", plural.Count(events, "event"), plural.Count(out.Count, "file"), through))
	}
	return err
}
