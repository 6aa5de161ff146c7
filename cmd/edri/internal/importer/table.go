package importer

import (
	"bufio"
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"path/filepath"
	"regexp"

	"github.com/edri-io/edri/cmd/edri/internal/export"
	"github.com/edri-io/edri/cmd/edri/internal/table"
	"github.com/edri-io/edri/cmd/internal/cli"
)

var tableFile = regexp.MustCompile(`(?i)\.[ct]sv(\.gz|\.zst)?$`)

// errNoTable is the error for an input whose events have their attributes already.
var errNoTable = cli.Usagef("the input has CloudEvents or is Parquet, but --dry-run and the flags for rows and columns are for CSV and plain JSON records")

// scanTable reads an input of CSV or of JSON records once, and tells its warnings.
func (im *Import) scanTable(ctx context.Context) error {
	if err := im.cfg.Table.Check(); err != nil {
		return cli.Usagef("%w", err)
	}
	if im.in.parts != nil {
		return errNoTable
	}
	content, err := im.in.content(ctx, im.in.reader)
	if err != nil {
		return err
	}
	if content.Size() >= largeInput/16 && !im.cfg.Quiet {
		im.cfg.Note("reading the file to find the types of its columns")
	}
	im.table, err = scan(im.in.path, *im.cfg.Table, func() (io.Reader, error) {
		// Both sides of the decompression look at ctx, since either may read much and return little.
		text, _, err := textOf(cancelable(ctx, io.NewSectionReader(content, 0, content.Size())))
		return cancelable(ctx, text), err
	})
	switch {
	case err != nil:
		return err
	case im.cfg.Table.Type != "", im.cfg.Table.TypeColumn != "":
	case im.table.IsJSON():
		return cli.Usagef("the input has plain JSON records: %s", giveType)
	default:
		return errCSV
	}
	im.warn(im.table.Warnings...)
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

// isNamedTable recognises a table with a title or one column, which isTable does not.
func isNamedTable(path string, begin []byte) bool {
	return tableFile.MatchString(filepath.Base(path)) && len(bytes.TrimSpace(begin)) > 0 && !bytes.ContainsAny(begin, "{[")
}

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
		if why == nil {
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
