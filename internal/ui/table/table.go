package table

import (
	"bufio"
	"crypto/sha256"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"regexp"
	"slices"
	"strings"
	"time"

	"golang.org/x/text/encoding"

	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/base/zones"
)

var totalsLabel = regexp.MustCompile(`(?i)^(grand )?(totals?|sum):?$`)

// Table is a scanned file.
type Table struct {
	Count    uint64 // of the rows below the header, without blank rows
	Digests  Digests
	Warnings []warnings.Finding

	open         func() (io.Reader, error)
	options      Options
	zone         *time.Location    // nil: not given
	encoding     encoding.Encoding // nil: UTF-8
	toldEncoding bool
	layout       layout
	padded       bool // the header has a space behind each separator
	columns      []*column
	// The indexes of the attributes' columns, or -1.
	typeAt, streamAt, idAt, timeAt int
}

// Digests are hashes of cells. They do not depend on the encoding, the separator, quotes, titles or blank rows.
type Digests struct {
	Header      [sha256.Size]byte // with the events' source
	All         [sha256.Size]byte // Header and all rows
	First, Last [sha256.Size]byte // one row each
	Unordered   uint32            // all rows, in any order
}

// Scan reads a whole file. Each call of open returns the text from its beginning, without a
// byte-order mark, and with UTF-16 converted to UTF-8.
func Scan(open func() (io.Reader, error), o Options) (*Table, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	t := &Table{open: open, options: o}
	err := t.scan()
	if errors.Is(err, errNotUTF8) {
		t = &Table{open: open, options: o, encoding: encodingNamed(o.Encoding)}
		err = t.scan()
	}
	return t, err
}

// Columns returns the members of the events' data.
func (t *Table) Columns() (all []Column) {
	for _, c := range t.columns {
		if c.used {
			all = append(all, c.Column)
		}
	}
	return all
}

func (t *Table) scan() error {
	if t.options.Zone != "" {
		t.zone, _ = zones.Load(t.options.Zone) // Check has loaded it
	}
	text, err := t.text()
	if err != nil {
		return err
	}
	sample, err := text.Peek(sampleBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return err
	}
	if t.layout, err = findLayout(sample, &t.options); err != nil {
		return err
	}
	in, header, err := t.readHeader(text)
	if err != nil {
		return err
	}
	t.layout.header = header
	if err := t.makeColumns(); err != nil {
		return err
	}
	first, err := t.scanRows(in)
	if err != nil {
		return err
	}
	if err := t.checkHeader(first); err != nil {
		return err
	}
	t.warnOfSpaces(first)
	return t.decide()
}

func (t *Table) text() (*bufio.Reader, error) {
	text, err := t.open()
	if err != nil {
		return nil, err
	}
	if t.encoding != nil {
		text = t.encoding.NewDecoder().Reader(text)
	}
	return bufio.NewReaderSize(text, sampleBytes), nil
}

// readHeader also returns the records below the header.
func (t *Table) readHeader(text *bufio.Reader) (*records, record, error) {
	in := &records{in: text, separator: t.layout.separator}
	header := record{cells: t.options.Columns, line: t.layout.header.line}
	err := in.skipTo(header.line)
	if err == nil && header.cells == nil {
		header, err = in.next()
	}
	if errors.Is(err, io.EOF) {
		err = errors.New("the file ends before its header")
	}
	return in, header, err
}

func (t *Table) makeColumns() error {
	o, header := &t.options, t.layout.header
	if err := t.checkEncoding(header); err != nil {
		return err
	}
	if len(t.layout.titles) > 0 {
		t.warn(warnings.CSVLayout, "line %d is taken as the header, and the lines above it are left out; if that is wrong, give --header-line", header.line)
	}
	t.padded = len(header.cells) > 1 && !slices.ContainsFunc(header.cells[1:], func(cell string) bool { return cell == trim(cell) })
	names := columnNames(header.cells)
	for i, name := range names {
		t.columns = append(t.columns, &column{Column: Column{Name: name}, used: trim(header.cells[i]) != ""})
	}
	var err error
	find := func(flag, name string) int {
		at := columnIndex(names, name)
		if at < 0 && name != "" && err == nil {
			err = fmt.Errorf("--%s %q: the header in line %d has no such column, only %.60q; see also --header-line and --separator", flag, name, header.line, names)
		}
		return at
	}
	t.typeAt = find("type-column", o.TypeColumn)
	t.streamAt = find("stream-column", o.StreamColumn)
	t.idAt = find("id-column", o.IDColumn)
	t.timeAt = find("time-column", o.TimeColumn)
	if t.timeAt >= 0 {
		t.columns[t.timeAt].eventTime = o.TimeUnit == ""
	}
	for _, name := range o.Strings {
		if at := find("string", name); at >= 0 {
			t.columns[at].keep = true
		}
	}
	return err
}

// scanRows counts and hashes all cells, and returns the first row.
func (t *Table) scanRows(in *records) (first record, _ error) {
	key := appendCells([]byte(t.options.source()+"\n"), t.layout.header)
	t.Digests.Header = sha256.Sum256(key)
	all := sha256.New()
	all.Write(key)
	var last record
	for {
		r, err := t.nextRow(in)
		if errors.Is(err, io.EOF) {
			break
		}
		if err == nil {
			err = t.checkEncoding(r)
		}
		if err != nil {
			return first, err
		}
		if t.Count == 0 {
			first = r
		}
		t.Count++
		last = r
		key = appendCells(key[:0], r)
		all.Write(key)
		t.Digests.Unordered += crc32.ChecksumIEEE(key)
		t.observe(r)
	}
	all.Sum(t.Digests.All[:0])
	t.Digests.First = sha256.Sum256(appendCells(nil, first))
	t.Digests.Last = sha256.Sum256(key)
	if t.Count > 1 && totalsLabel.MatchString(trim(last.cells[0])) {
		t.warn(warnings.CSVLayout, "%s, and is read like any other row; delete it if it sums up the others", example{last.line, last.cells[0]})
	}
	return first, nil
}

func (t *Table) observe(r record) {
	if t.checkShape(r) != nil {
		return
	}
	for i, c := range t.columns {
		if cell := t.cell(r, i); cell != "" {
			c.observe(example{r.line, cell})
			c.recordType(t.Count)
		}
	}
}

// nextRow leaves out copies of the header, which joined files have.
func (t *Table) nextRow(in *records) (record, error) {
	for {
		r, err := in.next()
		if err != nil || len(r.cells) == 1 || !slices.EqualFunc(r.cells, t.layout.header.cells, func(a, b string) bool { return trim(a) == trim(b) }) {
			return r, err
		}
	}
}

// checkShape fails if a row's cells may stand in the wrong columns.
func (t *Table) checkShape(r record) error {
	switch named := t.layout.header.extent(); {
	case r.strayQuote:
		return fmt.Errorf("line %d: %w", r.line, errQuote)
	case r.extent() > len(t.columns), len(r.cells) > len(t.columns) && len(r.cells) != t.layout.width:
		return fmt.Errorf("line %d has %d cells, but the header has %d: put quotes around cells with %q", r.line, len(r.cells), len(t.columns), t.layout.separator)
	case len(r.cells) < named && !t.options.ShortRows:
		return fmt.Errorf("line %d has only %d of %d cells: if its last cells are empty, give --short-rows", r.line, len(r.cells), named)
	}
	return nil
}

// cell returns a trimmed cell, or "" if the row has no value there.
func (t *Table) cell(r record, at int) string {
	if at < 0 || at >= len(r.cells) {
		return ""
	}
	cell := strings.TrimSpace(r.cells[at])
	if slices.Contains(t.options.Nulls, cell) {
		return ""
	}
	return cell
}

func (t *Table) warn(w warnings.Warning, format string, args ...any) {
	t.Warnings = append(t.Warnings, warnings.Finding{Warning: w, Message: fmt.Sprintf(format, args...)})
}

// appendCells encodes a record for a hash.
func appendCells(b []byte, r record) []byte {
	b = binary.AppendUvarint(b, uint64(r.extent()))
	for _, cell := range r.cells[:r.extent()] {
		b = append(binary.AppendUvarint(b, uint64(len(cell))), cell...)
	}
	return b
}
