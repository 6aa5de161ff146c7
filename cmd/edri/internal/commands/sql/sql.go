package sql

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"
	"unicode"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/cmd/edri/internal/app"
	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/payload"
	"github.com/edri-io/edri/cmd/edri/internal/sqldb"
	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/base/textfile"
	"github.com/edri-io/edri/internal/base/zones"
	"github.com/edri-io/edri/server/explain"
)

const sqlHelp = `Run SQL over the cluster's events, keys, runs and steps. The command has SQLite built in,
and fetches the data from the cluster with your permissions. If you give no statements,
the command reads them from standard input, or shows an interactive prompt in a terminal.

  events  position, stream, revision, type, id, source, subject, correlation, actor,
          cause, time, stamp, extensions, data (if it is JSON), bytes (other data)
  keys    bucket, key, value, revision, stamp, expires
  runs    id, type, status, started, ended and the other fields of 'workflow ls -o jsonl',
          and the hidden columns _duration (seconds) and _state (as 'workflow ls' shows it)
  steps   position, run, run_number, workflow, seq, name, attempt, started, ended,
          duration (seconds) and error of each finished attempt of a step

Speed: three kinds of conditions are fast, because the node evaluates them before it sends
the rows. The first kind compares a name column, such as "stream" or "type", using "=" or
"IN". The second matches a prefix of "stream", "type" or "key" using "GLOB". The third
selects a range of "position" or "stamp" (the commit time). To let the node evaluate other
conditions, select from events('FILTER'), where FILTER has the syntax of
'edri events query --where'. Likewise, runs('FILTER') takes the syntax of
'edri workflow ls --filter'. The statements of one command see a fixed snapshot of the
events. The SQL parameter ":last" holds the position of the newest event in that snapshot.
The tables "keys" and "runs" always show the current state, not the state at that
position.

Times are UTC, such as 2026-03-01 10:00:00.5. Compare a time column with a date, RFC 3339
or datetime('now', '-1 day'). A date means the start of that day. The column "time" is
null if the event's producer set no time. The hidden column "_time" has the event's time
if it is set, and the commit time otherwise.

With --zone, the time columns and all date functions use that time zone instead of UTC.
They convert a time that has an offset. A time without an offset is never shifted, because
it already means that zone. Measure durations with unixepoch(), which allows for daylight
saving time. A file of --db has its times in UTC, so it takes no other zone.

Numbers: data->>'total' and data->>'$.items[0].price' extract values from JSON data. These
expressions fail if they would have to round a number. If a JSON object has a duplicate
field name, they return the first value. The functions sum() and avg() add decimals
exactly. Other arithmetic on fractions uses floats, as does json_each. For arbitrary
precision, pass the JSON text data->'total' to decimal_sum, decimal_mul or decimal_cmp.
Integer division drops the remainder: 7 / 2 is 3, but 7 / 2.0 is 3.5. Convert a string such
as "19.99" with cast(... as numeric) before you compare it with a number.

Checks: a statement fails, and prints no result, if it misreads values. Examples are a word
in a sum, a string that is compared with a number, times in two formats, and a misspelt
path. The error shows a corrected expression. With --unchecked, you get SQLite's result.

More functions: median, percentile(x, 95), stddev_samp, stddev_pop, corr, mode, and
casefold, which removes differences of case, even in non-ASCII letters.

Deleted events: a statement that selects a specific stream, start position or start time
("stamp") fails if some of the selected events may have been deleted. Any other statement
reads the events that still exist.

With --db, the tables that you create are saved in a SQLite file. All statements run in
one transaction. The command fails if the file was built from events that the cluster has
since lost in a restore. It also fails if events may have been deleted before a statement
saw them. 'edri retention erase' does not change the file, so after an erasure, delete the
file and build it again.

This command also supports --output csv. In CSV output, a string that a spreadsheet would
run as a formula is prefixed with a single quote. Bytes are written as base64.`

// Command returns the command `edri sql`.
func Command(a *app.App) *cobra.Command {
	var cfg sqldb.Config
	var zone string
	cmd := &cobra.Command{
		Use:   "sql [STATEMENTS | @FILE]",
		Short: "Query events, keys and runs with SQL",
		Long:  sqlHelp,
		Example: `  edri sql "select date(_time), count(*) from events where type = 'order.placed' group by 1"
  edri sql --zone Europe/Berlin "select strftime('%Y-%m', _time), count(*) from events group by 1"
  edri sql "select stream, data->>'total' from events('data.total > 100')" -o csv
  edri sql --db shop.db "create table if not exists orders(position integer primary key, total);
    insert into orders select position, data->>'total' from events where type = 'order.placed'
    and position > (select coalesce(max(position), 0) from orders)"`,
		Annotations: map[string]string{app.ExtraOutput: outputCSV},
		RunE: a.Action(func(ctx context.Context, args []string) error {
			if len(args) > 1 {
				return cli.Usagef("got %d arguments; put the statements into one pair of double quotes", len(args))
			}
			if a.Flags.Changed("db") && cfg.Path == "" {
				return cli.Usagef("--db is empty; give the path of a file")
			}
			if a.Flags.Changed("zone") {
				var err error
				cfg.Zone, err = parseZone(zone, cfg.Path)
				if err != nil {
					return err
				}
			}
			return sql(ctx, a, cfg, args)
		}),
	}
	cmd.Flags().StringVar(&cfg.Path, "db", "", "SQLite file that keeps your own tables; created if missing")
	cmd.Flags().BoolVar(&cfg.AllowGaps, "allow-gaps", false, "only warn if retention or a purge may have deleted events that a statement asks for")
	cmd.Flags().StringVar(&zone, "zone", "", "IANA time zone of days and hours, such as Europe/Berlin; default UTC")
	cmd.Flags().BoolVar(&cfg.Unchecked, "unchecked", false, "print the result even if a statement seems to misread values, and print each row at once")
	a.AddFailOnWarning(cmd)
	return cmd
}

func parseZone(name, file string) (*time.Location, error) {
	zone, err := zones.Load(name)
	switch {
	case err != nil || name == "":
		return nil, cli.Usagef("--zone %q: is not an IANA time zone, such as UTC or Europe/Berlin", name)
	case file != "" && zone != time.UTC:
		return nil, cli.Usagef("--zone %s: a file of --db has its times in UTC; leave out one of the two flags", name)
	}
	return zone, nil
}

// sqlRunner runs scripts and shows their progress and results.
type sqlRunner struct {
	*app.App
	db       *sqldb.DB
	holds    bool             // a result waits until it has passed the checks
	progress *output.Progress // of the script that runs
}

func sql(ctx context.Context, a *app.App, cfg sqldb.Config, args []string) error {
	c, err := a.Connect(a.Timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	r := &sqlRunner{App: a, holds: !cfg.Unchecked}
	cfg.Timeout = a.Timeout
	cfg.Silence = a.Silence()
	cfg.FailOnWarning = a.FailOnWarning
	cfg.Warn = func(warning string) { r.progress.Line("edri: warning: %s", explain.Printable(warning)) }
	r.db, err = sqldb.Open(ctx, c, cfg)
	if err != nil {
		return err
	}
	defer r.db.Close()
	if keyboard, ok := a.Stdin.(*os.File); ok && len(args) == 0 && output.OnTerminal(keyboard) {
		return r.prompt(ctx, keyboard)
	}
	script, err := sqlScript(a, args)
	if err != nil {
		return err
	}
	return r.runScript(ctx, script)
}

func sqlScript(a *app.App, args []string) (string, error) {
	path := "-"
	if len(args) > 0 && args[0] != "-" {
		name, isFile := strings.CutPrefix(args[0], "@")
		if !isFile {
			return decodeScript([]byte(args[0]))
		}
		path = name
	}
	script, err := payload.ReadInput(a, "statements", path)
	if err != nil {
		return "", err
	}
	return decodeScript(script)
}

func decodeScript(script []byte) (string, error) {
	text, err := textfile.Decode(script)
	if err != nil {
		return "", cli.Usagef("statements: %w", err)
	}
	return string(text), nil
}

func (r *sqlRunner) runScript(ctx context.Context, script string) error {
	r.progress = output.NewProgress(r.Stderr, !output.OnTerminal(output.Unfiltered(r.Stderr)))
	r.progress.Start(func(took time.Duration) string {
		return fmt.Sprintf("read %d rows in %s", r.db.Rows(), took.Round(time.Second))
	})
	stopProgress := sync.OnceFunc(r.progress.Stop)
	stdout := r.Stdout
	if !isRegularFile(stdout) { // a pipe often ends on the same screen
		stdout = announcedWriter{stdout, stopProgress}
	}
	held := output.Hold(stdout, r.holds)
	defer held.Discard()
	out := newSQLOutput(held, r.Output)
	err := r.db.Run(ctx, script, releasingOutput{out, held})
	stopProgress()
	err = cmp.Or(err, out.Flush())
	if mistake, ok := errors.AsType[*sqldb.Mistake](err); ok {
		r.Note(pointAt(mistake.Text, mistake.Column))
		return &cli.UsageError{Err: err}
	}
	return err
}

// releasingOutput prints each result at its end.
type releasingOutput struct {
	sqldb.Output
	held *output.Held
}

// End implements sqldb.Output.
func (o releasingOutput) End() error {
	if err := o.Output.End(); err != nil {
		return err
	}
	return o.held.Release()
}

func isRegularFile(w io.Writer) bool {
	file, ok := w.(*os.File)
	if !ok {
		return false
	}
	info, err := file.Stat()
	return err == nil && info.Mode().IsRegular()
}

// announcedWriter calls a function before each write.
type announcedWriter struct {
	out    io.Writer
	before func()
}

// Write implements io.Writer.
func (w announcedWriter) Write(b []byte) (int, error) {
	w.before()
	return w.out.Write(b)
}

// pointAt returns the part of a line around a column, and a second line with a mark at that column.
func pointAt(line string, column int) string {
	const before, width = 50, 76
	text := []rune(line)
	for i, r := range text {
		if unicode.IsControl(r) {
			text[i] = ' '
		}
	}
	start := max(column-1-before, 0)
	return fmt.Sprintf("  %s\n  %*s", string(text[start:min(start+width, len(text))]), column-start, "^")
}
