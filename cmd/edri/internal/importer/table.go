package importer

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"

	"golang.org/x/text/encoding/charmap"

	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/cmd/internal/cli"
)

// errNoTable is the error for an input whose events have their attributes already.
var errNoTable = cli.Usagef("the input has CloudEvents or is Parquet, but --dry-run and the flags for rows and columns are for CSV and plain JSON records")

// scanTable reads an input of CSV or of JSON records once.
func (im *Import) scanTable(ctx context.Context) (err error) {
	o := *im.cfg.Table
	if err := o.Check(); err != nil {
		return cli.Usagef("%w", err)
	}
	if im.content.Size() >= largeInput/16 && !im.cfg.Quiet {
		im.cfg.Note("reading the file to find the types of its columns")
	}
	open := func() (io.Reader, error) { return im.openText(ctx) }
	im.table, err = scan(im.in.path, o, open)
	switch {
	case encodingError(err) != nil:
		// Any byte is a character of Latin-1, so the same message can name the other flags that the file needs.
		im.encoding = charmap.ISO8859_1
		if t, other := scan(im.in.path, o, open); other == nil {
			return errors.Join(askForEncoding(err), t.Decide(nil))
		}
		return askForEncoding(err)
	case err != nil:
		return err
	case o.Type == "" && o.TypeColumn == "" && im.table.IsJSON():
		return errors.Join(cli.Usagef("the input has plain JSON records: %s", giveType), im.table.Decide(nil))
	case o.Type == "" && o.TypeColumn == "":
		return errors.Join(errCSV, im.table.Decide(nil))
	}
	im.meter.size = int64(im.table.Count)
	return nil
}

// scan scans a text as CSV or as JSON records, by how it begins.
func scan(path string, o table.Options, open func() (io.Reader, error)) (*table.Table, error) {
	r, err := open()
	if err != nil {
		return nil, err
	}
	text := bufio.NewReaderSize(r, inputBuffer)
	switch begin := beginning(text, inputBuffer); {
	case isParquet(begin):
		return nil, errNoTable
	case !isJSON(path, begin, &o):
		return table.Scan(open, o)
	case hasCloudEvents(text):
		return nil, errNoTable
	case o.CSVFlag() != "":
		return nil, cli.Usagef("the input is JSON, but %s is for CSV", o.CSVFlag())
	}
	return table.ScanJSON(open, cutRecords, o)
}

// isParquet also looks at the first byte of a page's header, since a table's first column may be named PAR1.
func isParquet(begin []byte) bool { return bytes.HasPrefix(begin, []byte(export.Magic+"\x15")) }

// rowUnits are the rows of a table. Their offsets count rows.
type rowUnits struct {
	rows *table.Rows
	at   place
}

func (r *rowUnits) buffered() bool { return true }
func (r *rowUnits) place() place   { return r.at }

func (r *rowUnits) next() ([]byte, error) {
	row, err := r.rows.Next()
	if err != nil {
		return nil, err
	}
	r.at = place{number: r.at.number + 1, offset: r.at.offset + 1, key: row.Key}
	if row.Err != nil {
		return row.JSON, badRow{row.Err}
	}
	return row.JSON, nil
}

// badRow is errUnreadable with the row's own message.
type badRow struct{ error }

func (badRow) Is(target error) bool { return target == errUnreadable }

// Preview is the result of a dry run. Its JSON form is stable.
type Preview struct {
	Columns []table.Column  `json:"columns"`
	Rows    uint64          `json:"rows,string"`
	Bad     uint64          `json:"bad,string"`
	First   json.RawMessage `json:"first_event,omitempty"`

	// Refusal is set if Config.FailOnWarning would forbid the import.
	Refusal error `json:"-"`
}

// DryRun converts all rows without a cluster, and shows the first bad rows.
func DryRun(ctx context.Context, cfg Config) (Preview, error) {
	options := *cmp.Or(cfg.Table, &table.Options{})
	if options.TypeColumn == "" {
		options.Type = cmp.Or(options.Type, "TYPE")
	}
	cfg.Table = &options
	im, err := Open(ctx, cfg)
	if err != nil {
		return Preview{}, err
	}
	defer im.Close()
	if err := im.table.Decide(nil); err != nil {
		return Preview{}, err
	}
	rows, err := im.table.Rows(idPrefix(im.producer))
	if err != nil {
		return Preview{}, err
	}
	bad := rejects{note: cfg.Note, printable: cfg.Printable, unit: "row"}
	defer bad.close()
	p := Preview{Columns: im.table.Columns(), Refusal: im.checkWarnings()}
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return p, nil
		}
		if err := cmp.Or(err, ctx.Err()); err != nil {
			return p, err
		}
		p.Rows++
		why := row.Err
		if why == nil && row.JSON != nil {
			why = new(line).parse(row.JSON, true)
		}
		if why != nil {
			p.Bad++
			bad.add(reject{line: p.Rows, why: why})
		} else if p.First == nil {
			p.First = bytes.Clone(row.JSON)
		}
	}
}
