package sql

import (
	"bufio"
	"bytes"
	"encoding/base64"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"strconv"
	"strings"
	"text/tabwriter"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/cmd/edri/internal/output"
	"github.com/edri-io/edri/cmd/edri/internal/sqldb"
	"github.com/edri-io/edri/server/explain"
)

const outputCSV = "csv"

// alignedRows is how many rows of a table wait in memory to get the same column widths.
const alignedRows = 1000

// sqlOutput writes the results of statements in one of the output formats.
type sqlOutput interface {
	sqldb.Output
	// Flush writes the buffered rows of an incomplete result.
	Flush() error
}

func newSQLOutput(w io.Writer, form string) sqlOutput {
	switch form {
	case output.Text:
		out := bufio.NewWriter(w)
		return &sqlLines{out: out, table: output.NewTable(out), separator: "\t", cell: tableCell}
	case outputCSV:
		return &sqlLines{out: bufio.NewWriter(w), separator: ",", cell: csvCell}
	}
	return &sqlObjects{ListWriter: output.NewListWriter(w, form)}
}

// sqlLines writes a line of names and a line for each row. An empty line separates results.
type sqlLines struct {
	out       *bufio.Writer
	table     *tabwriter.Writer // writes to out; nil for CSV
	separator string
	cell      func(any) string
	lines     int
}

// Begin implements sqldb.Output.
func (l *sqlLines) Begin(columns []sqldb.Column) error {
	if l.lines > 0 {
		_ = l.out.WriteByte('\n') // Flush tells of errors
	}
	l.lines = 0
	var names []any
	for _, c := range columns {
		names = append(names, c.Name)
	}
	return l.Row(names)
}

// Row implements sqldb.Output.
func (l *sqlLines) Row(values []any) error {
	cells := make([]string, len(values))
	for i, value := range values {
		cells[i] = l.cell(value)
	}
	line := strings.Join(cells, l.separator)
	var out io.Writer = l.out
	if l.table != nil {
		out = l.table
	} else if line == "" {
		line = `""` // readers of CSV skip empty lines
	}
	if _, err := fmt.Fprintln(out, line); err != nil {
		return output.WrapWrite(err)
	}
	l.lines++
	if l.lines%alignedRows == 0 {
		return l.Flush()
	}
	return nil
}

// End implements sqldb.Output.
func (l *sqlLines) End() error { return l.Flush() }

func (l *sqlLines) Flush() error {
	if l.table != nil {
		_ = l.table.Flush() // out keeps the error
	}
	return output.WrapWrite(l.out.Flush())
}

func tableCell(value any) string {
	if value == nil {
		return "NULL"
	}
	return explain.Printable(sqlText(value))
}

func csvCell(value any) string {
	if value == nil {
		return ""
	}
	text := sqlText(value)
	if isFormula(text) {
		text = "'" + text
	}
	if text == "" || strings.ContainsAny(text, ",;\"\t\r\n") {
		return `"` + strings.ReplaceAll(text, `"`, `""`) + `"`
	}
	return text
}

// isFormula reports whether a spreadsheet might run a text. A negative number is no formula.
func isFormula(text string) bool {
	text = strings.TrimLeftFunc(text, func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsGraphic(r) })
	return strings.IndexAny(text, "=+-@＝＋－＠") == 0 && !json.Valid([]byte(text))
}

// sqlText writes a float with the fewest digits that identify it, and always as a number of JSON.
func sqlText(value any) string {
	switch v := value.(type) {
	case string:
		return v
	case []byte:
		return base64.StdEncoding.EncodeToString(v)
	case float64:
		size := math.Abs(v)
		if math.IsInf(v, 0) {
			return fmt.Sprint(math.Copysign(9, v), "e999")
		}
		if size >= 1e-6 && size < 1e15 {
			return strconv.FormatFloat(v, 'f', -1, 64)
		}
	}
	return fmt.Sprint(value)
}

// sqlObjects writes a JSON object for each row. The array of an incomplete result stays open.
type sqlObjects struct {
	*output.ListWriter
	columns []sqldb.Column
	names   [][]byte // as JSON
}

// Begin implements sqldb.Output. It numbers repeated names, since readers of JSON would drop their values.
func (o *sqlObjects) Begin(columns []sqldb.Column) error {
	o.Count = 0
	o.columns = columns
	o.names = nil
	taken := map[string]bool{}
	for _, c := range columns {
		name := c.Name
		for n := 2; taken[name]; n++ {
			name = fmt.Sprint(c.Name, ":", n)
		}
		taken[name] = true
		encoded, err := output.AppendJSONLine(nil, name)
		if err != nil {
			return err
		}
		o.names = append(o.names, encoded)
	}
	return nil
}

// Row implements sqldb.Output.
func (o *sqlObjects) Row(values []any) error {
	return o.Item(nil, func(b []byte) (_ []byte, err error) {
		before := '{'
		for i, value := range values {
			b = fmt.Appendf(b, "%c%s:", before, o.names[i])
			b, err = appendSQLValue(b, value, o.columns[i].JSON)
			if err != nil {
				return b, err
			}
			before = ','
		}
		return append(b, '}'), nil
	})
}

// End implements sqldb.Output.
func (o *sqlObjects) End() error { return o.Close() }

func appendSQLValue(b []byte, value any, declaredJSON bool) ([]byte, error) {
	switch v := value.(type) {
	case int64, float64:
		return append(b, sqlText(v)...), nil
	case []byte:
		value = sqlText(v)
	case string:
		out := bytes.NewBuffer(b)
		if declaredJSON && utf8.ValidString(v) && json.Compact(out, []byte(v)) == nil {
			return out.Bytes(), nil
		}
	}
	return output.AppendJSONLine(b, value)
}
