package table

import (
	"bufio"
	"bytes"
	"errors"
	"fmt"
	"io"
	"strings"
)

// maxRecordBytes bounds the memory that a quote without an end can take.
const maxRecordBytes = 8 << 20

// place is where a record begins.
type place struct {
	line int // from 1
	// ordinal: line counts the records, because the file is JSON that has not one record on each line.
	ordinal bool
}

func (p place) String() string {
	if p.ordinal {
		return fmt.Sprintf("record %d", p.line)
	}
	return fmt.Sprintf("line %d", p.line)
}

// record is a row of the file, as strings.
type record struct {
	place
	cells      []string
	strayQuote bool    // text follows a closing quote
	object     *object // nil in CSV
}

// source returns the cells that the file has. A record of JSON is a single cell.
func (r record) source() []string {
	if r.object != nil {
		return []string{r.object.text}
	}
	return r.cells
}

// extent is the number of cells up to the last cell that is not blank.
func (r record) extent() int {
	n := len(r.cells)
	for n > 0 && trim(r.cells[n-1]) == "" {
		n--
	}
	return n
}

// filled counts the cells that are not blank.
func (r record) filled() (n int) {
	for _, cell := range r.cells {
		if trim(cell) != "" {
			n++
		}
	}
	return n
}

// trim also removes the byte-order marks of joined files, and the end-of-file character of DOS.
func trim(cell string) string {
	return strings.TrimSpace(strings.TrimSuffix(strings.TrimPrefix(cell, "\ufeff"), "\x1a"))
}

// records cuts text into records. Unlike encoding/csv, it bounds a record's size and takes CR as a
// line's end. It allows a quote within a bare cell without letting a quoted cell swallow the next rows.
type records struct {
	in        *bufio.Reader
	separator byte
	lines     int    // ended so far
	size      int    // of the current record
	total     uint64 // the bytes that were read
	width     int    // of the last record
	cell      []byte
}

// next returns the next record that is not blank, or io.EOF.
func (rs *records) next() (record, error) {
	for {
		r, err := rs.read()
		if err != nil || r.extent() > 0 {
			return r, err
		}
	}
}

func (rs *records) read() (record, error) {
	r := record{place: place{line: rs.lines + 1}, cells: make([]string, 0, rs.width)}
	rs.size = 0
	for {
		last, err := rs.readCell(&r)
		if errors.Is(err, errQuote) || errors.Is(err, errLong) {
			return r, fmt.Errorf("line %d: %w", r.line, err)
		}
		if err != nil {
			return r, err
		}
		r.cells = append(r.cells, string(rs.cell))
		if last {
			rs.width = len(r.cells)
			return r, nil
		}
	}
}

var (
	errQuote = errors.New(`a quoted cell has no proper end: close it, and write a quote within it as ""`)
	errLong  = fmt.Errorf("the row is longer than %d bytes: look for a quote without an end", maxRecordBytes)
)

// readCell fills rs.cell, and reports whether the record ends behind it.
func (rs *records) readCell(r *record) (last bool, _ error) {
	rs.cell = rs.cell[:0]
	quoted := false
	bare := false // a quote has followed other text, so no later quote opens the cell
	for {
		c, err := rs.readByte()
		switch {
		case c == '\n', err != nil && errors.Is(err, io.EOF) && rs.size > 0:
			return true, nil
		case err != nil, c == rs.separator:
			return false, err
		case c == '"' && !quoted && !bare:
			if bare = len(bytes.TrimLeft(rs.cell, " \ufeff")) > 0; bare {
				rs.cell = append(rs.cell, c)
				continue
			}
			quoted = true
			if err := rs.readQuoted(); err != nil {
				return false, err
			}
		case !quoted, r.strayQuote:
			rs.cell = append(rs.cell, c)
		case c == ' ', c == '\t':
		case bytes.IndexByte(rs.cell, '\n') >= 0:
			return false, errQuote
		default:
			r.strayQuote = true
			rs.cell = append(rs.cell, '"', c)
		}
	}
}

func (rs *records) readQuoted() error {
	rs.cell = rs.cell[:0]
	for {
		c, err := rs.readByte()
		if errors.Is(err, io.EOF) {
			return errQuote
		}
		if err != nil || c == '"' && !rs.skip('"') {
			return err
		}
		rs.cell = append(rs.cell, c)
	}
}

// readByte returns each kind of line end as a line feed.
func (rs *records) readByte() (byte, error) {
	c, err := rs.in.ReadByte()
	if err != nil {
		return 0, err
	}
	rs.size++
	rs.total++
	if rs.size > maxRecordBytes {
		return 0, errLong
	}
	if c == '\r' {
		rs.skip('\n')
		c = '\n'
	}
	if c == '\n' {
		rs.lines++
	}
	return c, nil
}

// skip consumes the next byte if it is c. An error comes again at the next read.
func (rs *records) skip(c byte) bool {
	if next, _ := rs.in.Peek(1); len(next) == 0 || next[0] != c {
		return false
	}
	_, _ = rs.in.Discard(1) // it is buffered
	return true
}

// skipTo goes to the beginning of a line, whatever quotes stand before it.
func (rs *records) skipTo(line int) (err error) {
	for err == nil && rs.lines+1 < line {
		rs.size = 0
		_, err = rs.readByte()
	}
	return err
}
