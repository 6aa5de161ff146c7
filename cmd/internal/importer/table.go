package importer

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"path/filepath"
	"regexp"

	"github.com/edri-io/edri/cmd/internal/cli"
	"github.com/edri-io/edri/internal/ui/export"
	"github.com/edri-io/edri/internal/ui/table"
)

var (
	beginsAsJSON = regexp.MustCompile(`^\s*(\[\s*)?\{\s*"`)
	tableFile    = regexp.MustCompile(`(?i)\.[ct]sv(\.gz|\.zst)?$`)
)

// scanTable reads a CSV input once, and tells its warnings.
func (im *Import) scanTable(ctx context.Context) error {
	if err := im.cfg.Table.Check(); err != nil {
		return cli.Usagef("%w", err)
	}
	errNoTable := cli.Usagef("the input is JSON or Parquet, but --dry-run and the flags for rows and columns are for CSV; JSON must consist of CloudEvents")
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
	im.table, err = table.Scan(func() (io.Reader, error) {
		text, _, err := textOf(cancelable(ctx, io.NewSectionReader(content, 0, content.Size())))
		if err != nil {
			return nil, err
		}
		if begin := beginning(text, text.Buffered()); beginsAsJSON.Match(begin) || isParquet(begin) {
			return nil, errNoTable
		}
		return text, nil
	}, *im.cfg.Table)
	if err != nil {
		return err
	}
	if im.cfg.Table.Type == "" && im.cfg.Table.TypeColumn == "" {
		return errCSV
	}
	for _, found := range im.table.Warnings {
		im.cfg.newReporter().Warn(found.Warning, found.Message)
	}
	im.meter.size = int64(im.table.Count)
	return nil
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
		return row.JSON, fmt.Errorf("%w: %w", errUnreadable, row.Err)
	}
	return row.JSON, nil
}

// Preview is the result of a dry run. Its JSON form is stable.
type Preview struct {
	Columns []table.Column  `json:"columns"`
	Rows    uint64          `json:"rows,string"`
	Bad     uint64          `json:"bad,string"`
	First   json.RawMessage `json:"first_event,omitempty"`
}

// DryRun converts all rows of a CSV input without a cluster, and shows the first bad rows.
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
	p := Preview{Columns: im.table.Columns()}
	for {
		row, err := rows.Next()
		if errors.Is(err, io.EOF) {
			return p, nil
		}
		if err != nil {
			return p, err
		}
		p.Rows++
		if why := cmp.Or(row.Err, new(line).parse(row.JSON, true)); why != nil {
			p.Bad++
			bad.add(reject{line: p.Rows, why: why})
		} else if p.First == nil {
			p.First = bytes.Clone(row.JSON)
		}
	}
}
