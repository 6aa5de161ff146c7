package sqldb

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
	"unsafe"

	"github.com/ncruces/go-sqlite3"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/filter"
)

// listDone is SQLITE_DONE, with which the list of an "in" ends.
const listDone sqlite3.ErrorCode = 101

// rawText is a column's text as bytes; nil is null.
type rawText []byte

// rawName is a string as bytes; an empty one is null. A column may return a pointer to a rawName or a rawText,
// which saves an allocation for each row. The pointer is valid until the next call of a column, and the bytes never change.
type rawName []byte

// cursor implements sqlite3.VTabCursor. In a join, SQLite calls Filter for each row of the outer table.
type cursor[R any] struct {
	table     *table[R]
	statement *statement
	filter    string
	reader    *reader[R] // nil if the rows are in kept
	kept      []R
	keeping   *keeping[R] // nil unless an attempt has paused
	sources   []*source   // by column

	// Each call of Filter uses this memory again.
	readName   []byte
	conditions []condition
	hints      []hint

	more   bool
	row    R
	values []any // of the row; nil until SQLite asks
	// The values may point to these fields.
	texts   []rawText // by column
	excerpt excerpt
}

// Filter begins a read with a plan of table.BestIndex.
func (c *cursor[R]) Filter(reverse int, plan string, args ...sqlite3.Value) error {
	c.stop()
	c.more = false
	chosen := selection{reverse: reverse == 1, conditions: c.conditions[:0]}
	hints := c.hints[:0]
	for _, arg := range args {
		var step string
		step, plan, _ = strings.Cut(plan, ",")
		step, keyed := strings.CutSuffix(step, keyedRead)
		name, operator, _ := strings.Cut(step, " ")
		var value any
		if operator != "match" {
			value = goValue(arg)
		}
		switch {
		case name == filterColumn && arg.Type() != sqlite3.TEXT:
			return fmt.Errorf("the filter of %s must be a text in single quotes", c.table.name)
		case name == filterColumn:
			chosen.filter = arg.Text()
		case operator == "match":
			var err error
			hints, err = c.statement.addHint(hints, c.table.indexOf(name), arg.Text())
			if err != nil {
				return err
			}
		case operator == "in":
			if texts, ok := textsOf(arg); ok {
				chosen.conditions = append(chosen.conditions, condition{name, operator, texts})
			}
		case value == nil:
			if operator[0] == '>' && (name == "position" || name == "stamp") && c.statement.words.writes() {
				c.statement.refuse("no row has %s %s null; the max of an empty table is null, so put it into coalesce(...)", name, operator)
			}
			return nil // no comparison with null holds
		case c.table.isTime(name):
			t, err := c.statement.parseTime(fmt.Sprint(value))
			if err != nil {
				c.statement.fail(err)
				return err
			}
			chosen.conditions = append(chosen.conditions, condition{name, operator, t})
		default:
			chosen.conditions = append(chosen.conditions, condition{name, operator, value})
			if keyed {
				hints = c.addOwnHint(hints, name, value)
			}
		}
	}
	c.filter = chosen.filter
	c.conditions, c.hints = chosen.conditions, hints
	hints = slices.DeleteFunc(hints, hint.lacksColumns)
	if len(hints) > 0 {
		c.kept, c.reader = c.lookUp(chosen, hints)
	} else {
		c.reader = c.read(chosen, new(int))
	}
	return c.Next()
}

// read fetches rows from the cluster, and adds their number to count.
func (c *cursor[R]) read(chosen selection, count *int) *reader[R] {
	c.statement.reads++
	c.statement.checkFilterZone(chosen.filter)
	rows := c.table.read(c.statement, chosen)
	next := func() (R, error, bool) {
		row, err, more := rows.next()
		if more && err == nil {
			*count++
			c.table.db.rows.Add(1)
		}
		return row, err, more
	}
	return &reader[R]{next, rows.stop}
}

func (c *cursor[R]) stop() {
	if c.reader != nil {
		c.reader.stop()
	}
}

// Next reads the next row.
func (c *cursor[R]) Next() (err error) {
	clear(c.values)
	if c.reader == nil {
		c.more = len(c.kept) > 0
		if c.more {
			c.row = c.kept[0]
			c.kept = c.kept[1:]
		}
		return nil
	}
	c.row, err, c.more = c.reader.next()
	if c.filter != "" && event.CodeOf(err) == event.CodeInvalid {
		err = c.statement.mistake(c.filter, err.Error(), "")
	}
	if err != nil {
		c.statement.fail(err)
	}
	return err
}

// EOF reports whether the read has ended.
func (c *cursor[R]) EOF() bool { return !c.more }

// RowID is the same for a row in each read.
func (c *cursor[R]) RowID() (int64, error) { return c.table.rowID(&c.row), nil }

// Close ends the read.
func (c *cursor[R]) Close() error {
	c.stop()
	c.stopKeeping()
	return nil
}

// Column gives SQLite one value of the row.
func (c *cursor[R]) Column(ctx sqlite3.Context, n int) error {
	if c.table.columns[n].name == filterColumn {
		ctx.ResultText(c.filter)
		return nil
	}
	if c.values[n] == nil {
		c.values[n] = c.valueOf(n)
	}
	return setResult(ctx, c.values[n])
}

// valueOf returns a column of the row as SQLite gets it, and shows it to the checks.
func (c *cursor[R]) valueOf(n int) any {
	switch value := c.table.columns[n].value(&c.row).(type) {
	case *rawName:
		if len(*value) == 0 {
			c.sources[n].meet(nil)
			return nil
		}
		if c.sources[n] != nil && c.sources[n].wants(borrow(*value)) {
			c.sources[n].meet(string(*value))
		}
		c.texts[n] = rawText(*value)
		return &c.texts[n]
	case *rawText:
		return c.textOf(n, *value)
	case rawText:
		return c.textOf(n, value)
	default:
		value = c.table.db.zone.sqlValue(value)
		c.sources[n].meet(value)
		return value
	}
}

// textOf is valueOf for a raw text.
func (c *cursor[R]) textOf(n int, text rawText) any {
	column := &c.table.columns[n]
	if column.declared == jsonType {
		text = filter.WithPlainStrings(text) // so that a search does not depend on the producer's escapes
	}
	if c.sources[n] != nil {
		c.sources[n].meet(text)
	}
	if column.name == c.table.excerpted && c.excerpt.write(c.statement, c.table.rowID(&c.row), text) {
		return &c.excerpt
	}
	c.texts[n] = text
	return &c.texts[n]
}

// sqlValue turns a time into a text, and follows a pointer into a row. An empty string and the zero time become nil.
func (z zone) sqlValue(value any) any {
	switch v := value.(type) {
	case *rawName:
		return z.sqlValue(string(*v))
	case *rawText:
		return *v
	case string:
		if v == "" {
			return nil
		}
	case time.Time:
		if v.IsZero() {
			return nil
		}
		return z.format(v)
	}
	return value
}

// setResult leaves the result null for nil.
func setResult(ctx sqlite3.Context, value any) error {
	switch v := value.(type) {
	case int64:
		ctx.ResultInt64(v)
	case float64:
		ctx.ResultFloat(v)
	case bool:
		ctx.ResultBool(v)
	case string:
		ctx.ResultText(v)
	case *rawText:
		if *v != nil {
			ctx.ResultText(borrow(*v))
		}
	case []byte:
		if v != nil {
			ctx.ResultBlob(v)
		}
	case *excerpt:
		ctx.ResultBlob(*v)
	case error:
		return v
	}
	return nil
}

// borrow returns bytes as a string for a function that does not keep it. SQLite copies each text, and the library's
// functions for raw text would copy it twice.
func borrow(text []byte) string { return unsafe.String(unsafe.SliceData(text), len(text)) }

// textsOf returns the list of an "in", if it is short and has only texts.
func textsOf(list sqlite3.Value) (texts []string, ok bool) {
	const maxTexts = 1000
	v, err := list.InFirst()
	for ; err == nil && v.Type() == sqlite3.TEXT && len(texts) < maxTexts; v, err = list.InNext() {
		texts = append(texts, v.Text())
	}
	return texts, errors.Is(err, listDone)
}

func goValue(v sqlite3.Value) any {
	switch v.Type() {
	case sqlite3.INTEGER:
		return v.Int64()
	case sqlite3.FLOAT:
		return v.Float()
	case sqlite3.TEXT:
		return v.Text()
	case sqlite3.BLOB:
		return v.Blob(nil)
	}
	return nil
}

// unlessZero returns a number for a column in which 0 means none.
func unlessZero(n uint64) any {
	if n == 0 {
		return nil
	}
	return int64(n)
}
