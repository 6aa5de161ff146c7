package table

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// Row is a row as an event. Its slices are valid until the next call of Next.
type Row struct {
	// JSON is a CloudEvent. If Err is set, it also has the member "cells", which makes it invalid
	// until a person has corrected it. JSON is nil for a record that has no text to correct, and for a row without a value.
	JSON []byte
	Err  error
	// Key is equal for rows with the same cells and attributes, whatever types their columns have.
	Key []byte
}

// Rows reads the rows of a table.
type Rows struct {
	table    *Table
	next     func() (record, error)
	idPrefix string
	count    uint64
	row      Row
}

// Rows reads the file again. Without a column of ids, a row's id is idPrefix and the row's number.
func (t *Table) Rows(idPrefix string) (*Rows, error) {
	text, err := t.text()
	if err != nil {
		return nil, err
	}
	rows := &Rows{table: t, idPrefix: idPrefix}
	if t.json != nil {
		rows.next = t.objects(text)
		return rows, nil
	}
	in, _, err := t.readHeader(text)
	rows.next = t.csvRows(in)
	return rows, err
}

// Next returns the next row, or io.EOF.
func (rs *Rows) Next() (Row, error) {
	t, o := rs.table, &rs.table.options
	r, err := rs.next()
	if err != nil {
		return Row{}, err
	}
	rs.count++
	rs.row = Row{JSON: append(rs.row.JSON[:0], `{"specversion":"1.0"`...), Key: rs.row.Key[:0], Err: t.checkShape(r)}
	id := rs.required(r, t.idAt)
	kind := o.Type + rs.required(r, t.typeAt)
	stream := o.Stream + rs.required(r, t.streamAt)
	rs.row.Key = appendCells(appendCells(rs.row.Key, r.source()), []string{o.EventSource(), id, kind, stream})
	if t.idAt < 0 {
		id = rs.idPrefix + strconv.FormatUint(rs.count, 10)
	}
	rs.member("id", id)
	rs.member("source", o.EventSource())
	rs.member("type", kind)
	rs.member(event.AttrStream, stream)
	rs.member("subject", t.attribute(r, t.subjectAt))
	rs.member("time", rs.eventTime(r))
	rs.data(r)
	rs.row.Err = cmp.Or(rs.row.Err, event.CheckUnreserved(stream, kind))
	if rs.row.Err != nil {
		cells, _ := json.Marshal(r.source()) // strings never fail
		rs.row.JSON = append(append(rs.row.JSON, `,"cells":`...), cells...)
		rs.row.Key = append(rs.row.Key, '!')
	}
	rs.row.JSON = append(rs.row.JSON, '}')
	if r.object != nil && r.object.text == "" {
		rs.row.JSON = nil
	}
	if r.hasOnlyDashes() { // it keeps its number and its key, since earlier releases have stored it
		rs.row.JSON, rs.row.Err = nil, nil
	}
	return rs.row, nil
}

// hasOnlyDashes reports whether a row is empty but for dashes, as a row of units is if no column has a unit.
func (r record) hasOnlyDashes() bool {
	return r.object == nil && len(r.cells) > 1 && !slices.ContainsFunc(r.cells, func(cell string) bool { return strings.TrimPrefix(trim(cell), "-") != "" })
}

// fail keeps the row's first error.
func (rs *Rows) fail(r record, at int, err error) {
	rs.failAt(example{r.place, rs.table.cell(r, at)}, rs.table.columns[at], err)
}

func (rs *Rows) failAt(cell example, c *column, err error) {
	if rs.row.Err == nil {
		rs.row.Err = fmt.Errorf("%s in column %q: %w", cell, c.Name, err)
	}
}

// required returns the cell of an attribute, or "" if the attribute has no column.
func (rs *Rows) required(r record, at int) string {
	if at >= 0 && rs.table.attribute(r, at) == "" {
		rs.fail(r, at, errors.New("the event needs a value there"))
	}
	return rs.table.cell(r, at)
}

// attribute returns a cell, or "" if that stands for no value.
func (t *Table) attribute(r record, at int) string {
	cell := t.cell(r, at)
	if at < 0 || t.columns[at].isNull(cell) {
		return ""
	}
	return cell
}

func (rs *Rows) member(name, value string) {
	if value != "" {
		b := event.AppendQuoted(append(rs.row.JSON, ','), name)
		rs.row.JSON = event.AppendQuoted(append(b, ':'), value)
	}
}

// eventTime requires a value, since an event without a time would count as an event of the import's day.
func (rs *Rows) eventTime(r record) string {
	t := rs.table
	rs.required(r, t.dateAt)
	rs.required(r, t.timeAt)
	cell := t.timeCell(r)
	if cell == "" {
		return ""
	}
	at, err := t.instant(cell)
	if err != nil {
		rs.failAt(example{r.place, cell}, t.times, err)
		return cell
	}
	return at.UTC().Format(time.RFC3339Nano)
}

func (t *Table) instant(cell string) (time.Time, error) {
	if t.options.TimeUnit != "" {
		return parseUnix(cell, unixUnits[t.options.TimeUnit])
	}
	m, wall, err := t.times.wall(cell)
	if err != nil {
		return wall, err
	}
	return m.instant(wall, t.zone)
}

func (rs *Rows) data(r record) {
	if r.object != nil {
		if r.object.err == nil {
			rs.row.JSON = append(append(rs.row.JSON, `,"data":`...), r.object.data...)
		}
		return
	}
	b := append(rs.row.JSON, `,"data":{`...)
	for n, at := range rs.table.members {
		if n > 0 {
			b = append(b, ',')
		}
		b = rs.appendValue(append(event.AppendQuoted(b, rs.table.columns[at].Name), ':'), r, at)
	}
	rs.row.JSON = append(b, '}')
}

// appendValue appends a cell that does not fit its column as a string, and fails the row.
func (rs *Rows) appendValue(b []byte, r record, at int) []byte {
	t := rs.table
	c, cell := t.columns[at], t.cell(r, at)
	switch {
	case c.isNull(cell):
		return append(b, "null"...)
	case c.Type == typeString && !t.padded:
		return event.AppendQuoted(b, r.cells[at])
	case c.Type == typeString, c.keep:
		return event.AppendQuoted(b, cell)
	}
	value, err := c.typed(cell, t.zone)
	if err != nil {
		rs.fail(r, at, err)
		return event.AppendQuoted(b, cell)
	}
	return append(b, value...)
}

func (c *column) isNull(cell string) bool {
	return cell == "" || c.Type != typeString && slices.Contains(missing, cell)
}

// typed returns a time, a number or a boolean as JSON.
func (c *column) typed(cell string, zone *time.Location) (string, error) {
	switch c.Type {
	case typeTime:
		m, wall, err := c.wall(cell)
		if err != nil {
			return "", err
		}
		text, err := m.format(wall, zone)
		return `"` + text + `"`, err
	case typeNumber:
		if number, ok := c.number(c.style, cell); ok {
			return number, nil
		}
	case typeBoolean:
		if word := strings.ToLower(cell); word == "true" || word == "false" {
			return word, nil
		}
	}
	return "", errors.New("this is no " + c.Type)
}

func (c *column) wall(cell string) (m moment, wall time.Time, _ error) {
	m, ok := c.moment(cell)
	if ok {
		wall, ok = m.wall(c.style)
	}
	if !ok {
		return m, wall, errors.New("this is no valid time")
	}
	return m, wall, nil
}
