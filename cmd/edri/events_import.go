package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// defaultImportTimeout is longer than that of other commands: an import that
// waits for a cluster to come back saves its user the next run.
const defaultImportTimeout = 2 * time.Minute

type importFlags struct {
	producer string
	rejected string
	strict   bool
	quiet    bool
}

func (a *app) importCommand() *cobra.Command {
	var f importFlags
	cmd := &cobra.Command{
		Use:   "import FILE|-",
		Short: "Import CloudEvents from a JSON file",
		Long: `Import CloudEvents in JSON from FILE, or from standard input if FILE is -. Events may be
one per line, in arrays or spread over several lines. The input may be compressed with
gzip or zstd. The import survives failovers. If the cluster is unavailable, it retries
for 2m, or for --timeout if you set it.

After an interruption or a correction of the file, run the same command again. Only
missing events are added, so nothing is stored twice.

Bad lines do not stop the import. The first ten are shown, and all are added to
FILE.rejected. Correct them there and import that file.

The cluster saves the import's progress under a producer name. By default the name is
derived from the file's content. If you set --producer, the input may grow between runs.
A cluster keeps up to 100,000 names; 'edri producers' lists and deletes them.

Events exported from another cluster keep their streams. Events that edri itself wrote
are left out.

With --strict, the import stops at the first bad line and stores nothing after it. This
is much slower, because each line waits for the previous one. If the cluster refused the
line, the next run continues after it.`,
		Example: `  edri events import events.ndjson
  edri events import history.json.gz
  journal-export | edri events import - --producer journal`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.producer, "producer", "", "name under which the cluster saves the progress; default derived from the file's content; required for standard input")
	flags.StringVar(&f.rejected, "rejected", "", "file that collects the bad lines; default FILE.rejected")
	flags.BoolVar(&f.strict, "strict", false, "stop at the first bad line")
	flags.BoolVarP(&f.quiet, "quiet", "q", false, "do not show progress")
	cmd.RunE = a.does(func(ctx context.Context, args []string) error {
		if !cmd.Flags().Changed("timeout") {
			a.timeout = defaultImportTimeout
		}
		return a.importFile(ctx, args[0], f)
	})
	return cmd
}

func (a *app) importFile(ctx context.Context, path string, f importFlags) error {
	in, err := a.openInput(path)
	if err != nil {
		return err
	}
	defer in.close()
	show := newProgress(a.stderr, f.quiet, in.size)
	name, err := in.producerName(ctx, f, show)
	if err != nil {
		return err
	}
	c, err := a.connect(a.timeout)
	if err != nil {
		return err
	}
	defer c.Close()
	o := opener{client: c, name: name, summed: f.producer != ""}
	show.start()
	total, err := in.importOnce(ctx, &o, f, show)
	if errors.Is(err, errChanged) {
		o.anew, o.opened = true, false
		total, err = in.importAnew(ctx, &o, f, show)
	}
	show.stop()
	if err == nil {
		err = in.checkUnchanged()
	}
	if err == nil || total.Lines > 0 {
		err = errors.Join(err, a.writeSummary(name, total, show.elapsed()))
	}
	switch {
	case errors.Is(err, errOtherInput), errors.Is(err, errChanged), errors.Is(err, errOtherImport):
		return err // another run would end like this one
	case errors.Is(err, errUnpack) && total.Last > 0:
		return fmt.Errorf("%w; import an intact copy to add the missing events", err)
	case err != nil && total.sent > total.Last:
		return fmt.Errorf("%w; lines %d to %d were sent without an answer and are not counted; run the same command again to continue", err, total.Last+1, total.sent)
	case err != nil && total.Last > 0:
		return fmt.Errorf("%w; run the same command again to continue after line %d", err, total.Last)
	case err != nil:
		return err
	case total.Bad > 0:
		return errors.New(event.FormatCount(total.Bad, "bad line"))
	}
	return nil
}

// importOnce goes through the input from its beginning.
func (in *input) importOnce(ctx context.Context, o *opener, f importFlags, show *progress) (summary, error) {
	text, plain, err := textOf(in.reader)
	if err != nil {
		return summary{}, err
	}
	if !plain {
		show.unsized()
	}
	u, lines, err := unitsOf(text)
	if err != nil {
		return summary{}, err
	}
	unit := "line"
	if !lines {
		// Earlier versions counted lines.
		unit, o.summed = "event", true
	}
	o.lines = lines
	bad := rejects{show: show, unit: unit, path: in.rejectedPath(f.rejected)}
	im := &importer{
		open: o.open, in: u, strict: f.strict, report: bad.add, show: show,
		history: &history{cluster: o.client, note: show.line},
	}
	im.total.unit = unit
	err = im.run(ctx)
	bad.close()
	return im.total, err
}

// importAnew begins a file again after executed lines were changed. Events in the history
// are not stored again. So the history must be whole: events that retention has deleted
// would come back.
func (in *input) importAnew(ctx context.Context, o *opener, f importFlags, show *progress) (summary, error) {
	r, err := o.client.Retention(ctx, client.Linearizable)
	if err != nil {
		return summary{}, err
	}
	rules, err := o.client.RetentionRules(ctx, client.Linearizable)
	switch {
	case err != nil:
		return summary{}, err
	case in.file == nil:
		return summary{}, fmt.Errorf("%w: import from a file, or import only the changed lines under another --producer", errChanged)
	case r.First > 1:
		return summary{}, fmt.Errorf("%w, and retention has deleted the oldest events, so duplicates cannot be detected: import only the changed lines", errChanged)
	case slices.ContainsFunc(rules, endsImported):
		return summary{}, fmt.Errorf("%w, and a full import would bring back events that a retention rule has deleted: import only the changed lines", errChanged)
	}
	show.line("lines have changed since they were imported: starting again at line 1 and skipping stored events")
	if err := in.rewind(); err != nil {
		return summary{}, err
	}
	return in.importOnce(ctx, o, f, show)
}

// endsImported reports whether a rule of retention has ended events that an import may bring:
// not those that edri makes itself.
func endsImported(r client.RetentionRule) bool {
	return r.Through > 0 && event.CheckUnreserved(r.StreamPrefix, r.TypePrefix) == nil
}

// summary counts the work of an import. Its JSON form is stable.
type summary struct {
	Producer string `json:"producer"`
	// Lines of the input that were looked at, blank ones too.
	Lines  uint64 `json:"lines,string"`
	Stored uint64 `json:"stored,string"`
	// Duplicates were there already, under the same source and id.
	Duplicates uint64 `json:"duplicates,string"`
	// Skipped were executed by an earlier run.
	Skipped uint64 `json:"skipped,string"`
	Bad     uint64 `json:"bad,string"`
	// LeftOut events were made by edri itself, in the history that they come from.
	LeftOut uint64 `json:"left_out,string"`
	// Unconfirmed were executed in this run, but their results are lost.
	Unconfirmed uint64 `json:"unconfirmed,string"`
	// Last is the last line that the cluster has executed.
	Last    uint64  `json:"last_line,string"`
	Seconds float64 `json:"seconds"`

	unit string // "event", if the input is not cut into lines
	sent uint64 // the last line that was sent
}

func (a *app) writeSummary(producer string, s summary, took time.Duration) error {
	s.Producer, s.Seconds = producer, took.Seconds()
	if a.output != outputText {
		return a.writeJSON(s)
	}
	text := fmt.Sprintf("stored %d, duplicates %d, skipped %d, bad %d", s.Stored, s.Duplicates, s.Skipped, s.Bad)
	if s.Unconfirmed > 0 {
		text += fmt.Sprintf(", executed without a result %d", s.Unconfirmed)
	}
	if s.LeftOut > 0 {
		text += fmt.Sprintf(", left out %d that edri made itself", s.LeftOut)
	}
	_, err := fmt.Fprintf(a.stdout, "%s (%s in %s)\n", text, event.FormatCount(s.Lines, cmp.Or(s.unit, "line")), event.FormatDays(took.Round(10*time.Millisecond)))
	return wrapWrite(err)
}
