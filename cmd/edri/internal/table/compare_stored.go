package table

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
)

// EventTypes returns the first maxEventTypes types of the file's events, sorted.
func (t *Table) EventTypes() []string { return slices.Sorted(maps.Keys(t.eventTypes)) }

// Comparison compares the type of each column with the type of its newest stored value.
type Comparison struct {
	table  *Table
	csv    map[string]*field // the same for all types of events
	byName map[string]*column
	stored []storedValue
	kept   map[string]bool // the columns that keepTypes has made strings
}

// storedValue is the newest value of a column in the events of one type.
type storedValue struct {
	typedExample
	eventType string
	path      string // as the stored event spells it
	field     *field
}

// Compare begins a comparison.
func (t *Table) Compare() *Comparison {
	c := &Comparison{table: t, csv: map[string]*field{}, byName: map[string]*column{}, kept: map[string]bool{}}
	for _, at := range t.members {
		if column := t.columns[at]; column.values > 0 || column.marker.line != 0 {
			c.byName[column.Name] = column
			c.csv[column.Name] = &field{path: column.Name, kinds: column.kinds()}
		}
	}
	return c
}

// kinds returns a cell that shows the column's type in JSON, or nothing if the column may have any type.
func (c *column) kinds() []typedExample {
	switch kind := c.apparentType(); {
	case c.values == 0:
		return nil
	case kind == typeNumber, kind == typeBoolean:
		return []typedExample{{c.first, kind}}
	}
	return []typedExample{{cmp.Or(c.numbers.other, c.first), typeString}}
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
		take := func(f *field, s scalar) {
			if f != nil && !seen[f] && s.kind() != "" {
				seen[f] = true
				value := typedExample{example{cell: fmt.Sprintf("%.*s", maxShown, s.cell())}, s.kind()}
				c.stored = append(c.stored, storedValue{value, eventType, string(s.path), f})
			}
		}
		walk(compact.Bytes(), func(s scalar) { take(columns[string(s.path)], s) })
		walk(compact.Bytes(), func(s scalar) {
			if columns[string(s.path)] == nil {
				take(byFolded[folded(string(s.path))], s)
			}
		})
		return len(seen) < len(columns)
	}
}

var wordMarks = strings.NewReplacer(" ", "", "_", "", "-", "")

// folded is the same for names that differ only in case, or in the marks between their words.
func folded(name string) string { return strings.ToLower(wordMarks.Replace(name)) }

// convertedTime matches the strings that a column of times is stored as.
var convertedTime = regexp.MustCompile(`^\d{4}-\d\d-\d\d(T|$)`)

// keepTypes lets the stored events decide a column's type, if that loses nothing of the file.
func (c *Comparison) keepTypes() {
	o := &c.table.options
	for _, s := range c.stored {
		column := c.byName[s.path] // nil in JSON
		switch {
		case s.path != s.field.path, c.accepts(s):
		case column == nil:
			if s.kind == typeString && len(s.field.kinds) > 0 && !s.field.has(typeString) && !c.kept[s.path] {
				o.Strings, c.kept[s.path] = append(slices.Clip(o.Strings), s.path), true
			}
		case column.convert:
		case column.values == 0 && (s.kind != typeString || convertedTime.MatchString(s.cell)):
			column.convert = true // so that words such as NA become null
		case s.kind == typeString && (column.times.count == 0 || !convertedTime.MatchString(s.cell)):
			column.keep, c.kept[s.path] = true, true
		}
	}
}

func (c *Comparison) accepts(s storedValue) bool {
	return slices.ContainsFunc(c.table.options.Changes, func(name string) bool { return strings.EqualFold(name, s.field.path) })
}

// Changes returns an error with one line for each column whose type or spelling changes. Call it after Table.Decide.
func (c *Comparison) Changes() error {
	var changes []error
	told := map[string]bool{}
	for _, s := range c.stored {
		name := s.field.path
		if change := c.change(s); change != "" && !c.accepts(s) && !told[name] && len(changes) < maxDoubts {
			told[name] = true
			changes = append(changes, fmt.Errorf("column %q %s, or accept the change with --accept-change %[1]q", name, change))
		}
	}
	return errors.Join(changes...)
}

// change describes how a column differs from a stored value, and how to avoid that. It returns "" if they agree.
func (c *Comparison) change(s storedValue) string {
	name := s.field.path
	switch {
	case s.path != name:
		return fmt.Sprintf("is spelled %q in the stored events of the type %q, so a question would find only one of the two: rename the column in the file", s.path, s.eventType)
	case len(s.field.kinds) == 0, c.kept[name] && s.kind == typeString:
		return ""
	case c.kept[name]:
		return fmt.Sprintf("has %s in a stored event of the type %q, but strings in another type: import the types from separate files", s.typedExample, s.eventType)
	case s.field.has(s.kind):
		return ""
	}
	value := s.field.kinds[0]
	remedy := fmt.Sprintf("import all files again under another --type, with --string %q", name)
	switch {
	case s.kind == typeString:
		remedy = fmt.Sprintf("import all files again under another --type, with --number %q", name)
	case slices.Contains(c.table.options.Strings, name):
		remedy = fmt.Sprintf("leave out --string %q", name)
	case isAmount(value.cell):
		remedy = fmt.Sprintf("give --number %q", name)
	case value.kind == typeString && !isDigits(value.cell):
		remedy = "give --null if that means no value"
	}
	return fmt.Sprintf("changes from %s to %s: a stored event of the type %q has %s, but %s has %s; %s",
		s.kind, value.kind, s.eventType, s.typedExample, value.place, value, remedy)
}
