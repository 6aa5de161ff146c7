package table

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
)

// Value is a piece of a JSON file that should be a record.
type Value struct {
	Text   []byte // valid until the next piece is read; may be nil if Err is set
	Number int    // from 1
	IsLine bool   // Number counts lines, and not values
	Err    error  // why this piece cannot be read
}

// Cutter returns a function that reads the next piece of a text, and returns io.EOF at its end.
type Cutter func(text *bufio.Reader) func() (Value, error)

// jsonFormat is the part of a Table that only JSON has.
type jsonFormat struct {
	cut Cutter
	// flags has for each column the flag that names it. The columns are only those of the attributes.
	flags  []string
	fields fields
}

// object is the part of a record that only JSON has.
type object struct {
	text string // as in the file; without white space if it is valid
	data []byte // text after Options.Strings and Options.Nulls
	err  error  // why it is no JSON object
}

// ScanJSON is Scan for a file of JSON objects. It ignores the options that Options.CSVFlag names.
func ScanJSON(open func() (io.Reader, error), cut Cutter, o Options) (*Table, error) {
	return scanWith(open, o, func(t *Table) error {
		t.json = &jsonFormat{cut: cut}
		return t.scanJSON()
	})
}

func (t *Table) scanJSON() error {
	t.findAttributes(t.addPath)
	for i, c := range t.columns {
		if strings.Contains(c.Name, "[*]") {
			return fmt.Errorf("--%s %q: an attribute cannot come from an array", t.json.flags[i], c.Name)
		}
	}
	text, err := t.text()
	if err != nil {
		return err
	}
	if _, err := t.scanRows(t.objects(text), t.observeObject); err != nil {
		return err
	}
	for i, c := range t.columns {
		if !c.used && len(t.json.fields.all) > 0 {
			return fmt.Errorf("--%s %q: no record has such a column, only %s", t.json.flags[i], c.Name, listed(t.json.fields.paths()))
		}
	}
	t.warnOfMixedFields()
	t.warnOfAbsentStrings()
	return nil
}

// addPath makes a column for an attribute, and returns its index. It returns -1 for an empty path.
func (t *Table) addPath(flag, path string) int {
	if path == "" {
		return -1
	}
	t.columns = append(t.columns, &column{Column: Column{Name: path}, keep: true})
	t.json.flags = append(t.json.flags, flag)
	return len(t.columns) - 1
}

func (t *Table) observeObject(r record) {
	if r.object.err != nil {
		return
	}
	eventType := t.observeCells(r)
	if !t.eventTypes[eventType] {
		eventType = ""
	}
	walk(r.object.data, func(s scalar) {
		t.json.fields.observe(eventType, r.place, s)
		for _, c := range t.columns {
			c.used = c.used || c.Name == string(s.path)
		}
	})
}

// objects returns a function that reads the next record. It leaves out blank lines.
func (t *Table) objects(text *bufio.Reader) func() (record, error) {
	next := t.json.cut(text)
	return func() (record, error) {
		for {
			v, err := next()
			if err != nil {
				return record{}, err
			}
			if v.Err != nil || len(v.Text) > 0 {
				return t.parseObject(v), nil
			}
		}
	}
}

func (t *Table) parseObject(v Value) record {
	r := record{place: place{line: v.Number, ordinal: !v.IsLine}, cells: make([]string, len(t.columns))}
	var compact bytes.Buffer
	err := v.Err
	if err == nil {
		err = json.Compact(&compact, v.Text)
	}
	switch {
	case err != nil:
		err = fmt.Errorf("%s: %w", r.place, err)
	case compact.Bytes()[0] != '{':
		err = fmt.Errorf("%s is not a JSON object", r.place)
	}
	if err != nil {
		r.object = &object{text: string(v.Text), err: err}
		return r
	}
	r.object = &object{text: compact.String(), data: t.convert(compact.Bytes())}
	if len(t.columns) > 0 {
		walk(r.object.data, func(s scalar) { t.fillCells(r.cells, s) })
	}
	return r
}

// fillCells copies a value to the cells of the attributes that have its path.
func (t *Table) fillCells(cells []string, s scalar) {
	for i, c := range t.columns {
		if c.Name != string(s.path) {
			continue
		}
		cells[i] = s.cell()
		if i == t.timeAt && s.kind() == typeNumber && bytes.ContainsAny(s.json, "eE") { // loggers write 1.7e+09
			unix, _ := strconv.ParseFloat(cells[i], 64) // an overflow gives Inf, which is no time
			cells[i] = strconv.FormatFloat(unix, 'f', -1, 64)
		}
	}
}

// convert applies Options.Strings and Options.Nulls to a record, and keeps all of its other bytes.
func (t *Table) convert(text []byte) []byte {
	o := &t.options
	if len(o.Strings)+len(o.Nulls) == 0 {
		return text
	}
	converted, copied := make([]byte, 0, len(text)), 0
	walk(text, func(s scalar) {
		var value string
		switch {
		case s.kind() == "":
			return
		case slices.Contains(o.Nulls, s.cell()):
			value = "null"
		case s.kind() != typeString && slices.Contains(o.Strings, string(s.path)):
			value = `"` + s.cell() + `"`
		default:
			return
		}
		converted = append(append(converted, text[copied:s.offset]...), value...)
		copied = s.offset + len(s.json)
	})
	return append(converted, text[copied:]...)
}
