package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/warnings"
)

// EventTypes returns the first maxEventTypes types of the file's events, sorted.
func (t *Table) EventTypes() []string { return slices.Sorted(maps.Keys(t.eventTypes)) }

// Comparison compares the type of each column with the type of its newest stored value.
type Comparison struct {
	// Warnings has a warning for each column whose type or spelling changes.
	Warnings []warnings.Finding

	table   *Table
	csv     map[string]*field // the same for all types of events
	changed map[string]bool   // the columns of Warnings
}

// Compare begins a comparison.
func (t *Table) Compare() *Comparison {
	c := &Comparison{table: t, csv: map[string]*field{}, changed: map[string]bool{}}
	for _, at := range t.members {
		if value, ok := t.columns[at].typicalValue(); ok {
			c.csv[t.columns[at].Name] = &field{path: t.columns[at].Name, kinds: []typedExample{value}}
		}
	}
	return c
}

// typicalValue returns a cell that shows the column's type in JSON. It returns false if all values are null.
func (c *column) typicalValue() (typedExample, bool) {
	switch {
	case c.Type == typeNumber, c.Type == typeBoolean:
		return typedExample{c.first, c.Type}, true
	case c.values == 0:
		return typedExample{c.marker, typeString}, c.Type == typeString && c.marker.line != 0
	}
	return typedExample{cmp.Or(c.numbers.other, c.first), typeString}, true
}

// Against returns a function that takes the data of the stored events of one type, from the newest to the oldest.
// That function returns false once it has seen a value of each column.
func (c *Comparison) Against(eventType string) func(data []byte) (more bool) {
	columns := c.csv
	if c.table.json != nil {
		columns = c.table.json.fields.byType[eventType]
	}
	byFolded := make(map[string]*field, len(columns))
	for _, path := range slices.Sorted(maps.Keys(columns)) {
		byFolded[folded(path)] = columns[path]
	}
	seen := map[*field]bool{}
	var compact bytes.Buffer
	return func(data []byte) bool {
		compact.Reset()
		if json.Compact(&compact, data) != nil {
			return true
		}
		walk(compact.Bytes(), func(s scalar) {
			f := columns[string(s.path)]
			if f == nil {
				f = byFolded[folded(string(s.path))]
			}
			if f == nil || seen[f] || s.kind() == "" {
				return
			}
			seen[f] = true
			switch {
			case c.changed[f.path]:
			case f.path != string(s.path):
				c.warnOfName(eventType, f, string(s.path))
			case len(f.kinds) > 0 && !f.has(s.kind()):
				c.warnOfType(eventType, f, typedExample{example{cell: s.cell()}, s.kind()})
			}
		})
		return len(seen) < len(columns)
	}
}

var wordMarks = strings.NewReplacer(" ", "", "_", "", "-", "")

// folded is the same for names that differ only in case, or in the marks between their words.
func folded(name string) string { return strings.ToLower(wordMarks.Replace(name)) }

func (c *Comparison) warnOfName(eventType string, f *field, stored string) {
	c.changed[f.path] = true
	c.Warnings = append(c.Warnings, warnings.Finding{
		Warning: warnings.ImportChangesType,
		Message: fmt.Sprintf("column %q is spelled %q in the stored events of the type %q, so a question finds only one of the two; rename the column in the file",
			f.path, stored, eventType),
	})
}

func (c *Comparison) warnOfType(eventType string, f *field, stored typedExample) {
	value := f.kinds[0]
	remedy := fmt.Sprintf("to keep one type, import all files again under another --type, with --string %q", f.path)
	switch {
	case stored.kind == typeString:
		remedy = fmt.Sprintf("to store strings again, give --string %q", f.path)
	case slices.Contains(c.table.options.Strings, f.path):
		remedy = fmt.Sprintf("leave out --string %q, or import all files again under another --type", f.path)
	case value.kind == typeString && !isDigits(value.cell):
		remedy = "give --null if that means no value; otherwise, " + remedy
	}
	c.changed[f.path] = true
	c.Warnings = append(c.Warnings, warnings.Finding{
		Warning: warnings.ImportChangesType,
		Message: fmt.Sprintf("column %q changes from %s to %s, so equal values fall into different groups: a stored event of the type %q has %s, but %s has %s; %s",
			f.path, stored.kind, value.kind, eventType, stored, value.place, value, remedy),
	})
}
