package importer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
)

// Config says what to import. Errors name Producer, Rejected and Strict as flags.
type Config struct {
	Path  string // "-": Stdin
	Stdin io.Reader
	// Producer is the name under which the cluster saves the progress. Default: a hash of the file.
	Producer string
	// Rejected is the file that collects the bad lines. Default: Path with ".rejected".
	Rejected string
	Strict   bool // stop at the first bad line
	Quiet    bool // leave out the note that a large file is being hashed
	// KeepTimes gives no time to exported events that have none.
	KeepTimes bool
	// Table is set if the input is CSV, or has plain JSON records.
	Table *table.Options
	// FailOnWarning stores nothing if there is a warning about the table's columns or encoding, unless Silence has it.
	FailOnWarning bool

	// Note writes one line for the user. Required.
	Note func(format string, args ...any)
	// Printable escapes text that comes from the input. Required.
	Printable func(string) string
	// Silence lists the codes of the warnings that Note does not get, separated by commas.
	Silence string
}

func (cfg Config) newReporter() warnings.Reporter {
	return warnings.Reporter{Logger: warnings.Lines(func(line string) { cfg.Note("warning: %s", line) }), Silence: cfg.Silence}
}

// Import is one import of one input.
type Import struct {
	cfg      Config
	in       *input
	table    *table.Table // nil unless the input is CSV or has plain JSON records
	producer string
	earlier  progress // of a table
	warned   int      // warnings about the table that were not silenced
	meter    meter
}

// Open opens the input. Without Config.Producer it reads the file once, to derive that name.
// It always reads a table once. ctx also ends later reads of a table.
func Open(ctx context.Context, cfg Config) (*Import, error) {
	in, err := openInput(ctx, cfg.Path, cfg.Stdin)
	if err != nil {
		return nil, err
	}
	im := &Import{cfg: cfg, in: in, meter: meter{size: in.size}}
	if cfg.Table != nil {
		err = im.scanTable(ctx)
	}
	if err == nil {
		im.producer, err = im.ownName(ctx)
	}
	if err != nil {
		in.close()
		return nil, err
	}
	return im, nil
}

// ownName returns the producer name, as far as it is known without the cluster.
func (im *Import) ownName(ctx context.Context) (string, error) {
	if im.table == nil || im.cfg.Producer != "" {
		return im.in.producerName(ctx, im.cfg)
	}
	return im.tableName().String(), nil
}

// Close closes the input.
func (im *Import) Close() { im.in.close() }

// Progress returns one line about the import after it has run for the given time. It may be
// called while Run runs.
func (im *Import) Progress(took time.Duration) string { return im.meter.text(took) }

// Run stores the events that the cluster lacks. Call it once. The summary is valid after an
// error too. Bad lines are counted, and are an error only with Config.Strict.
func (im *Import) Run(ctx context.Context, c *client.Client) (Summary, error) {
	if im.table != nil {
		if err := im.checkTable(ctx, c); err != nil {
			return Summary{}, err
		}
	}
	o := opener{client: c, name: im.producer, summed: im.cfg.Producer != ""}
	total, err := im.once(ctx, &o)
	if errors.Is(err, errChanged) {
		o.anew, o.opened = true, false
		total, err = im.again(ctx, &o, total.Last)
	}
	if errors.Is(err, errOtherInput) && im.isFirstVersion() {
		err = nil // the file was imported, and later a longer version of it
	}
	if err == nil {
		// Records are read only up to the file's first size. Unlike a row of CSV, a record shows whether it is complete.
		err = im.in.checkUnchanged(im.table != nil && im.table.IsJSON())
	}
	if err == nil {
		err = o.confirm(ctx)
	}
	if im.table != nil && total.Skipped > 0 && im.cfg.Table.ConvertsCells() {
		im.cfg.Note("skipped rows keep the values of their first import, even if flags such as --date-order, --subject-column or --zone have changed; " +
			"to store the rows again as new events, give another --type or --source")
	}
	err = total.nameLost(err)
	total.Producer = im.producer
	return total, err
}

// checkTable compares a table with the earlier imports and the stored events. It changes nothing in the cluster.
func (im *Import) checkTable(ctx context.Context, c *client.Client) (err error) {
	if im.cfg.Producer == "" {
		if im.producer, err = im.adoptName(ctx, c); err != nil {
			return err
		}
	}
	if im.earlier, err = progressOf(ctx, c, im.producer); err != nil {
		return err
	}
	if err := im.compareWithStored(ctx, c, im.earlier.done); err != nil {
		return err
	}
	return im.checkWarnings()
}

// units begins to read the input. unit is "line", "event" or "row".
func (im *Import) units(ctx context.Context) (_ units, unit string, _ error) {
	switch {
	case im.table != nil:
		rows, err := im.table.Rows(idPrefix(im.producer))
		return &rowUnits{rows: rows}, "row", err
	case im.in.parts != nil:
		return &parquetUnits{parts: im.in.parts}, "event", nil
	}
	var plain bool
	text, err := interruptibly(ctx, func() (text *bufio.Reader, err error) { // waits for the first bytes
		text, plain, err = textOf(im.in.reader)
		return text, err
	})
	if err != nil {
		return nil, "", err
	}
	switch begin := beginning(text, text.Buffered()); {
	case isParquet(begin) && !plain:
		return nil, "", errors.New("the input is a compressed Parquet file: unpack it first")
	case isParquet(begin):
		im.meter.forgetSize()
		content, err := im.in.content(ctx, text)
		if err != nil {
			return nil, "", err
		}
		events, err := export.NewReader(content, content.Size())
		return &parquetUnits{events: events}, "event", err
	case isNamedTable(im.in.path, begin):
		return nil, "", errCSV
	case !plain:
		im.meter.forgetSize()
	}
	u, lines, err := unitsOf(text)
	if lines {
		return u, "line", err
	}
	return u, "event", err
}

// once goes through the input from its beginning.
func (im *Import) once(ctx context.Context, o *opener) (Summary, error) {
	u, unit, err := im.units(ctx)
	if err != nil {
		return Summary{}, err
	}
	o.lines = unit == "line"
	o.summed = o.summed || !o.lines // earlier versions counted lines
	bad := rejects{note: im.cfg.Note, printable: im.cfg.Printable, unit: unit, path: im.in.rejectedPath(im.cfg.Rejected)}
	report := func(r reject) {
		if event.CodeOf(r.why) == event.CodeIDConflict {
			im.rememberConflicts(ctx, o.client)
		}
		bad.add(r)
	}
	sd := &sender{
		open: o.open, openRead: o.client.OpenRead, in: u, strict: im.cfg.Strict, report: report, meter: &im.meter,
		times:   addedTimes{off: im.cfg.KeepTimes, reporter: im.cfg.newReporter()},
		history: &history{cluster: o.client, note: im.cfg.Note, anyTime: im.table != nil},
	}
	defer sd.history.known.close()
	if im.rechecks() {
		sd.skipped = &history{cluster: o.client, note: im.cfg.Note, anyTime: true}
		defer sd.skipped.known.close()
	}
	sd.total.unit = unit
	_, sd.twins = u.(*parquetUnits)
	err = sd.run(ctx)
	bad.close()
	if err == nil && sd.total.Unconfirmed > 0 && !im.numbersRows() { // the lost results may have been conflicts
		im.rememberConflicts(ctx, o.client)
	}
	return sd.total, err
}

// again restarts a file whose imported lines have changed, and skips the events that the
// history has. It refuses if retention has deleted events, because these would come back.
func (im *Import) again(ctx context.Context, o *opener, imported uint64) (Summary, error) {
	if err := im.checkRowsStay(imported); err != nil {
		return Summary{}, err
	}
	r, err := o.client.Retention(ctx, client.Linearizable)
	if err != nil {
		return Summary{}, err
	}
	rules, err := o.client.RetentionRules(ctx, client.Linearizable)
	switch {
	case err != nil:
		return Summary{}, err
	case im.in.isPipe():
		return Summary{}, fmt.Errorf("%w: import from a file, or import only the changed lines under another --producer", errChanged)
	case r.First > 1:
		return Summary{}, fmt.Errorf("%w, and retention has deleted the oldest events, so duplicates cannot be detected: import only the changed lines", errChanged)
	case slices.ContainsFunc(rules, endsImported):
		return Summary{}, fmt.Errorf("%w, and a full import would bring back events that a retention rule has deleted: import only the changed lines", errChanged)
	}
	im.cfg.Note("lines have changed since they were imported: starting again at line 1 and skipping stored events")
	if err := im.in.rewind(); err != nil {
		return Summary{}, err
	}
	return im.once(ctx, o)
}

// endsImported reports whether a retention rule has deleted events that an import could bring
// back. Events that edri makes itself are never imported.
func endsImported(r client.RetentionRule) bool {
	return r.Through > 0 && event.CheckUnreserved(r.StreamPrefix, r.TypePrefix) == nil
}
