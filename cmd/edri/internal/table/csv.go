package table

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"

	"github.com/edri-io/edri/internal/base/plural"
)

const (
	// maxColumns is more than an event's data has room for.
	maxColumns = 150_000
	// Each event repeats the columns' names. Together, these copies may be maxGrowth times as large as
	// the file, or else have freeGrowthBytes.
	maxGrowth       = 1000
	freeGrowthBytes = 64 << 20
	// maxListed is how many columns an error lists.
	maxListed = 100
	// maxNotes is how many rows of one cell, such as footnotes, may follow a row of totals.
	maxNotes = 100
)

var totalsLabel = regexp.MustCompile(`(?i)^(grand )?(totals?|sum|summe|gesamt|gesamtsumme|totaal|totale):?$`)

// csvFormat is the part of a Table that only CSV has.
type csvFormat struct {
	layout  layout
	padded  bool     // the header has a space behind each separator
	names   []string // the header's trimmed cells
	named   int      // the header's extent
	members []int    // the indexes of the columns that the events' data has
	decimal string   // the mark that Options.Decimals gives to all columns
	totals  example  // the label of the last row, if that row is left out
}

func (t *Table) scanCSV() error {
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
	first, err := t.scanRows(t.csvRows(in), t.observeRow)
	if err != nil {
		return err
	}
	for at, c := range t.columns {
		if c.used {
			t.members = append(t.members, at)
		}
	}
	t.checkHeader(first)
	if t.totals.line != 0 && t.options.Totals == "" {
		t.doubt("%s, so this last row may sum up the others: give --totals skip to leave it out, or --totals keep to store it", t.totals)
	}
	return t.checkSize(in.total)
}

// readHeader also returns the records below the header.
func (t *Table) readHeader(text *bufio.Reader) (*records, record, error) {
	in := &records{in: text, separator: t.layout.separator}
	header := record{cells: t.options.Columns, place: t.layout.header.place}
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
	header := t.layout.header
	if len(header.cells) > maxColumns {
		return fmt.Errorf("the header in line %d has %d cells, but at most %d fit into an event: check --separator and the ends of the lines", header.line, len(header.cells), maxColumns)
	}
	t.padded = len(header.cells) > 1 && !slices.ContainsFunc(header.cells[1:], func(cell string) bool { return cell == trim(cell) })
	t.named = header.extent()
	names := columnNames(header.cells)
	for i, name := range names {
		t.names = append(t.names, trim(header.cells[i]))
		t.columns = append(t.columns, &column{Column: Column{Name: name}, used: t.names[i] != "", nameShape: codeShape(t.names[i])})
	}
	var err error
	find := func(flag, name string) int {
		at := columnIndex(names, name)
		if at < 0 && name != "" && err == nil {
			err = fmt.Errorf("--%s %q: the header in line %d has no such column, only %s; see also --header-line and --separator", flag, name, header.line, listed(names))
		}
		return at
	}
	t.findAttributes(find)
	for _, name := range t.options.Strings {
		if at := find("string", name); at >= 0 {
			t.columns[at].keep = true
		}
	}
	for _, name := range t.options.Numbers {
		if at := find("number", name); at >= 0 {
			t.columns[at].convert = true
		}
	}
	for _, given := range t.options.Decimals {
		if name, mark := cutDecimal(given); name == "" {
			t.decimal = mark
		} else if at := find("decimal", name); at >= 0 {
			t.columns[at].decimal = mark
		}
	}
	return err
}

// listed returns the first names for a message.
func listed(names []string) string {
	text := fmt.Sprintf("%.*q", maxShown, names[:min(len(names), maxListed)])
	if len(names) > maxListed {
		text += fmt.Sprintf(" and %d more", len(names)-maxListed)
	}
	return text
}

// csvRows returns a function that reads the next row. It leaves out copies of the header, which joined files have.
func (t *Table) csvRows(in *records) func() (record, error) {
	return t.withoutTotals(func() (record, error) {
		for {
			r, err := in.next()
			if err != nil || len(r.cells) == 1 || !slices.EqualFunc(r.cells, t.names, func(cell, name string) bool { return trim(cell) == name }) {
				return r, err
			}
		}
	})
}

// withoutTotals leaves out a last row of totals and the notes below it, unless the options keep them.
func (t *Table) withoutTotals(next func() (record, error)) func() (record, error) {
	if t.options.Totals == "keep" {
		return next
	}
	var ahead []record
	var aheadErr error
	has := func(n int) bool {
		for len(ahead) <= n && aheadErr == nil {
			var r record
			if r, aheadErr = next(); aheadErr == nil {
				ahead = append(ahead, r)
			}
		}
		return len(ahead) > n
	}
	return func() (record, error) {
		if !has(0) {
			return record{}, aheadErr
		}
		r, below := ahead[0], 1
		for below <= maxNotes && has(below) && ahead[below].filled() == 1 && r.filled() > 1 {
			below++
		}
		if !has(below) && errors.Is(aheadErr, io.EOF) {
			label := trim(r.cells[slices.IndexFunc(r.cells, func(cell string) bool { return trim(cell) != "" })])
			if totalsLabel.MatchString(label) {
				t.totals, ahead = example{r.place, label}, nil
				return record{}, io.EOF
			}
		}
		ahead = slices.Delete(ahead, 0, 1)
		return r, nil
	}
}

func (t *Table) observeRow(r record) {
	t.checkJoinedHeader(r)
	if t.checkShape(r) == nil {
		t.observeCells(r)
	}
}

// checkShape fails if a row's cells may stand in the wrong columns, or if a record of JSON is no object.
func (t *Table) checkShape(r record) error {
	switch {
	case r.object != nil:
		return r.object.err
	case r.strayQuote:
		return fmt.Errorf("line %d: %w", r.line, errQuote)
	case r.extent() > len(t.columns), len(r.cells) > len(t.columns) && len(r.cells) != t.layout.width:
		return fmt.Errorf("line %d has %d cells, but the header has %d: put quotes around cells with %q", r.line, len(r.cells), len(t.columns), t.layout.separator)
	case len(r.cells) < t.named && !t.options.ShortRows:
		return fmt.Errorf("line %d has only %d of %d cells: if its last cells are empty, give --short-rows", r.line, len(r.cells), t.named)
	}
	return nil
}

// checkSize refuses a large header above many small rows, whose events would take quadratic time and space.
func (t *Table) checkSize(fileBytes uint64) error {
	var each uint64
	for _, at := range t.members {
		each += uint64(len(`"":0,`) + len(t.columns[at].Name))
	}
	if each*t.Count > max(maxGrowth*fileBytes, freeGrowthBytes) {
		return fmt.Errorf("the names of the %s take %d bytes in each of %d events, which is over %d times the size of the file: check --header-line and --separator, or shorten the header",
			plural.Count(len(t.members), "column"), each, t.Count, maxGrowth)
	}
	return nil
}
