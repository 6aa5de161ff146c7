package importer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"sync"
	"time"

	"golang.org/x/text/encoding"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/event"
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
	// Encoding is that of an input that is not UTF-8 and has no byte-order mark. Default: such an input is refused.
	Encoding encoding.Encoding
	// KeepTimes gives no time to exported events that have none. AddTimes gives them one even in a restored cluster.
	KeepTimes, AddTimes bool
	// Table is set if the input is CSV, or has plain JSON records.
	Table *table.Options
	// NewRows stores a table's rows as new events, even if they resemble stored rows.
	NewRows bool
	// FailOnWarning stores nothing if there is a warning about the table's columns, unless Silence has it.
	FailOnWarning bool

	// Note writes one line for the user. Required.
	Note func(format string, args ...any)
	// Printable escapes text that comes from the input. Required.
	Printable func(string) string
	// Silence lists the codes of the warnings that Note does not get, separated by commas.
	Silence string
}

// Import is one import of one input.
type Import struct {
	cfg      Config
	in       *input
	content  *io.SectionReader // nil for a folder, and for a pipe that is read only once
	encoding encoding.Encoding // nil: UTF-8, or a byte-order mark
	table    *table.Table      // nil unless the input is CSV or has plain JSON records
	producer string
	earlier  progress
	meter    meter
}

// Open opens the input, and reads a file or a table once to check it. Without Config.Producer it reads a file of
// events again, to derive that name. ctx also ends later reads of a table.
func Open(ctx context.Context, cfg Config) (*Import, error) {
	in, err := openInput(ctx, cfg.Path, cfg.Stdin)
	if err != nil {
		return nil, err
	}
	im := &Import{cfg: cfg, in: in, meter: meter{size: in.size}}
	if err = im.check(ctx); err == nil {
		im.producer, err = im.ownName(ctx)
	}
	if err != nil {
		in.close()
		return nil, err
	}
	return im, nil
}

// check chooses the encoding and scans a table. It leaves a pipe of events unread, unless an encoding is given.
func (im *Import) check(ctx context.Context) (err error) {
	switch {
	case im.in.parts != nil && im.cfg.Table != nil:
		return errNoTable
	case im.in.file == nil && im.cfg.Table == nil && im.cfg.Encoding == nil, im.in.parts != nil:
		return nil
	}
	if im.content, err = im.in.content(ctx, im.in.reader); err != nil {
		return err
	}
	if im.in.isPipe() {
		im.in.reader = im.content
	}
	if im.cfg.Encoding != nil && im.readText(ctx) != nil {
		im.encoding = im.cfg.Encoding
	}
	if im.cfg.Table != nil {
		return im.scanTable(ctx)
	}
	if err := im.readText(ctx); err != nil && !isCut(err) {
		return askForEncoding(err)
	}
	return nil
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
	var err error
	if im.table != nil {
		err = im.checkTable(ctx, c)
	} else {
		im.earlier, err = progressOf(ctx, c, im.producer)
	}
	if err != nil {
		return Summary{}, err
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

// units begins to read the input. unit is "line", "event" or "row".
func (im *Import) units(ctx context.Context) (_ units, unit string, _ error) {
	switch {
	case im.table != nil:
		rows, err := im.table.Rows(idPrefix(im.producer))
		return &rowUnits{rows: rows}, "row", err
	case im.in.parts != nil:
		return &parquetUnits{parts: im.in.parts}, "event", nil
	}
	var packed bool
	text, err := interruptibly(ctx, func() (text *bufio.Reader, err error) { // waits for the first bytes
		text, packed, err = textOf(im.in.reader, im.encoding)
		if err == nil {
			_ = beginning(text, int(min(max(im.in.size, 1), inputBuffer))) // a pipe has no size
		}
		return text, err
	})
	if err != nil {
		return nil, "", err
	}
	begin := beginning(text, text.Buffered())
	switch {
	case isParquet(begin) && packed:
		return nil, "", errors.New("the input is a compressed Parquet file: unpack it first")
	case isParquet(begin):
		im.meter.forgetSize()
		content, err := im.in.content(ctx, text)
		if err != nil {
			return nil, "", err
		}
		events, err := export.NewReader(content, content.Size())
		return &parquetUnits{events: events}, "event", err
	case isTable(im.in.path, begin):
		return nil, "", errCSV
	case packed:
		im.meter.forgetSize()
	}
	u, lines := unitsOf(text, begin)
	if lines {
		return u, "line", nil
	}
	return u, "event", nil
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
	sd := &sender{
		open: o.open, openRead: o.client.OpenRead, in: u, strict: im.cfg.Strict, report: bad.add, meter: &im.meter,
		keepTimes: im.cfg.KeepTimes, earlier: im.earlier,
		history: &history{cluster: o.client, note: im.cfg.Note},
	}
	defer sd.history.known.close()
	if !im.cfg.AddTimes {
		sd.checkTimes = sync.OnceValue(func() error { return checkUnrestored(ctx, o.client) })
	}
	sd.earlier.conflicts = im.comparesAll()
	if sd.earlier.conflicts || len(sd.earlier.refused) > 0 {
		sd.skipped = &history{cluster: o.client, note: im.cfg.Note}
		defer sd.skipped.known.close()
	}
	sd.total.unit = unit
	err = sd.run(ctx)
	bad.close()
	im.remember(ctx, o.client, sd)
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
