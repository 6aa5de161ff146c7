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

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/internal/base/zones"
)

// maxEventTypes is how many types of events are compared with the stored events.
const maxEventTypes = 1000

// Table is a scanned file.
type Table struct {
	Count    uint64 // of the rows below the header, without blank rows
	Digests  Digests
	Warnings []warnings.Finding
	// HasVaryingIDs: IDMayVary is true for some row's id.
	HasVaryingIDs bool

	open    func() (io.Reader, error)
	options Options
	zone    *time.Location // nil: not given
	doubts  []error
	csvFormat
	json *jsonFormat // nil: the file is CSV

	columns []*column
	// The indexes of the attributes' columns, or -1.
	typeAt, streamAt, idAt, subjectAt, dateAt, timeAt int
	// times is the column of the events' times, or nil. If it joins two columns, it is not among the columns.
	times      *column
	eventTypes map[string]bool
}

// Digests are hashes of cells. They do not depend on the encoding, the separator, quotes, titles or blank rows,
// nor on the white space and the array around JSON records.
type Digests struct {
	Header      [sha256.Size]byte // with the events' source
	All         [sha256.Size]byte // Header and all rows
	First, Last [sha256.Size]byte // one row each
	Unordered   uint32            // all rows, in any order
}

// Scan reads a whole CSV file. Each call of open returns the text from its beginning, in UTF-8.
func Scan(open func() (io.Reader, error), o Options) (*Table, error) {
	return scanWith(open, o, (*Table).scanCSV)
}

func scanWith(open func() (io.Reader, error), o Options, scan func(*Table) error) (*Table, error) {
	if err := o.Check(); err != nil {
		return nil, err
	}
	t := &Table{open: open, options: o, eventTypes: map[string]bool{}}
	if o.Zone != "" {
		t.zone, _ = zones.Load(o.Zone) // Check has loaded it
	}
	if err := scan(t); err != nil {
		return nil, errors.Join(append(t.doubts, err)...)
	}
	return t, nil
}

// IsJSON reports whether the rows are JSON records.
func (t *Table) IsJSON() bool { return t.json != nil }

// Columns returns the members of the events' data.
func (t *Table) Columns() (all []Column) {
	if t.json != nil {
		return t.json.fields.columns()
	}
	for _, at := range t.members {
		all = append(all, t.columns[at].Column)
	}
	return all
}

func (t *Table) text() (*bufio.Reader, error) {
	text, err := t.open()
	if err != nil {
		return nil, err
	}
	return bufio.NewReaderSize(text, sampleBytes), nil
}

// findAttributes finds the attributes' columns. find returns the index of the column that a flag names, or -1.
func (t *Table) findAttributes(find func(flag, name string) int) {
	o := &t.options
	t.typeAt = find("type-column", o.TypeColumn)
	t.streamAt = find("stream-column", o.StreamColumn)
	t.idAt = find("id-column", o.IDColumn)
	t.subjectAt = find("subject-column", o.SubjectColumn)
	t.dateAt = find("date-column", o.DateColumn)
	t.timeAt = find("time-column", o.TimeColumn)
	switch {
	case t.dateAt >= 0:
		t.times = &column{Column: Column{Name: o.DateColumn + " + " + o.TimeColumn}, eventTime: true}
	case t.timeAt >= 0:
		t.times = t.columns[t.timeAt]
		t.times.eventTime = o.TimeUnit == ""
	}
}

// scanRows counts, hashes and observes all rows.
func (t *Table) scanRows(next func() (record, error), observe func(record)) (first record, _ error) {
	key := appendCells([]byte(t.options.EventSource()+"\n"), t.layout.header.cells)
	t.Digests.Header = sha256.Sum256(key)
	all := sha256.New()
	all.Write(key)
	for {
		r, err := next()
		if errors.Is(err, io.EOF) {
			break
		}
		if err != nil {
			return first, err
		}
		observe(r)
		if t.Count == 0 {
			first = r
		}
		t.Count++
		key = appendCells(key[:0], r.source())
		all.Write(key)
		t.Digests.Unordered += crc32.ChecksumIEEE(key)
	}
	all.Sum(t.Digests.All[:0])
	t.Digests.First = sha256.Sum256(appendCells(nil, first.source()))
	t.Digests.Last = sha256.Sum256(key)
	return first, nil
}

// observeCells takes a row that has the right shape, and returns its event's type.
func (t *Table) observeCells(r record) (eventType string) {
	for i, c := range t.columns[:min(len(t.columns), len(r.cells))] {
		if cell := t.cell(r, i); cell != "" {
			c.observe(example{r.place, cell})
		}
	}
	if cell := t.timeCell(r); t.dateAt >= 0 && cell != "" {
		t.times.observe(example{r.place, cell})
	}
	t.HasVaryingIDs = t.HasVaryingIDs || IDMayVary(t.cell(r, t.idAt))
	eventType = t.options.Type + t.cell(r, t.typeAt)
	if !t.eventTypes[eventType] && len(t.eventTypes) < maxEventTypes && event.CheckName("type", eventType) == nil {
		t.eventTypes[eventType] = true
	}
	return eventType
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

// midnight is the time of day that spreadsheets and databases add to a date.
var midnight = regexp.MustCompile(`[ T]0?0:00(:00(\.0+)?)?$`)

// timeCell returns the cell with the event's time, or its two cells as one. It returns "" if a cell is empty.
func (t *Table) timeCell(r record) string {
	cell := t.cell(r, t.timeAt)
	if t.dateAt < 0 {
		return cell
	}
	date := midnight.ReplaceAllString(t.cell(r, t.dateAt), "")
	if date == "" || cell == "" {
		return ""
	}
	if isCompactDate(date) {
		date = date[:4] + "-" + date[4:6] + "-" + date[6:]
	}
	return date + " " + cell
}

func (t *Table) warn(w warnings.Warning, format string, args ...any) {
	t.Warnings = append(t.Warnings, warnings.Finding{Warning: w, Message: fmt.Sprintf(format, args...)})
}

// maxDoubts bounds the message about a file with very many columns.
const maxDoubts = 100

// doubt notes that the file can be read in two ways. The message names the flag for each way.
func (t *Table) doubt(format string, args ...any) {
	if len(t.doubts) < maxDoubts {
		t.doubts = append(t.doubts, fmt.Errorf(format, args...))
	}
}

// appendCells encodes cells for a hash.
func appendCells(b []byte, cells []string) []byte {
	cells = cells[:record{cells: cells}.extent()]
	b = binary.AppendUvarint(b, uint64(len(cells)))
	for _, cell := range cells {
		b = append(binary.AppendUvarint(b, uint64(len(cell))), cell...)
	}
	return b
}
