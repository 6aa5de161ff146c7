package table

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/warnings"
)

// maxFields bounds the memory for records whose names are data, such as ids.
const maxFields = 10_000

// field has the JSON types of one column or path in the events of one type.
type field struct {
	path string
	// kinds has the first value of each type, without null.
	kinds []typedExample
}

// typedExample is a value and its type in JSON.
type typedExample struct {
	example
	kind string
}

// String shows only a string in quotes.
func (e typedExample) String() string {
	if e.kind == typeString {
		return fmt.Sprintf("the string %.*q", maxShown, e.cell)
	}
	return fmt.Sprintf("the %s %.*s", e.kind, maxShown, e.cell)
}

func (f *field) has(kind string) bool {
	return slices.ContainsFunc(f.kinds, func(e typedExample) bool { return e.kind == kind })
}

// fields are the first maxFields fields of JSON records.
type fields struct {
	all    []*field                     // in the order of the file
	byType map[string]map[string]*field // by the events' type and the path
}

func (fs *fields) observe(eventType string, at place, s scalar) {
	f := fs.byType[eventType][string(s.path)]
	if f == nil {
		if len(s.path) == 0 || len(fs.all) == maxFields {
			return
		}
		f = fs.add(eventType, string(s.path))
	}
	if kind := s.kind(); kind != "" && !f.has(kind) {
		f.kinds = append(f.kinds, typedExample{example{at, fmt.Sprintf("%.*s", maxShown, s.cell())}, kind})
	}
}

func (fs *fields) add(eventType, path string) *field {
	if fs.byType == nil {
		fs.byType = map[string]map[string]*field{}
	}
	if fs.byType[eventType] == nil {
		fs.byType[eventType] = map[string]*field{}
	}
	f := &field{path: path}
	fs.byType[eventType][path] = f
	fs.all = append(fs.all, f)
	return f
}

// columns has each path once, whatever the types of its events.
func (fs *fields) columns() []Column {
	var all []Column
	index := map[string]int{}
	for _, f := range fs.all {
		if _, ok := index[f.path]; !ok {
			index[f.path] = len(all)
			all = append(all, Column{Name: f.path})
		}
		c := &all[index[f.path]]
		for _, e := range f.kinds {
			c.Type = cmp.Or(c.Type, e.kind)
			if e.kind != c.Type && c.Note == "" {
				c.Note = fmt.Sprintf("%s has a %s", e.place, e.kind)
			}
		}
	}
	for i := range all {
		all[i].Type = cmp.Or(all[i].Type, typeString) // as for an empty column of CSV
	}
	return all
}

func (fs *fields) paths() (all []string) {
	for _, c := range fs.columns() {
		all = append(all, c.Name)
	}
	return all
}

// warnOfMixedFields warns of each path that has several types in events of one type. The elements of an array may differ.
func (t *Table) warnOfMixedFields() {
	told := map[string]bool{}
	for _, f := range t.json.fields.all {
		if len(f.kinds) < 2 || told[f.path] || strings.HasSuffix(f.path, "[*]") {
			continue
		}
		told[f.path] = true
		first, second := f.kinds[0], f.kinds[1]
		t.warn(warnings.JSONColumnType, "column %q has %s in %s, but %s in %s, so equal values may fall into different groups; give --null if a word means no value, or --string %q",
			f.path, first, first.place, second, second.place, f.path)
	}
}

// warnOfAbsentStrings warns of each path in Options.Strings that no record has. It is no error, since a field may be rare.
func (t *Table) warnOfAbsentStrings() {
	if n := len(t.json.fields.all); n == 0 || n == maxFields {
		return
	}
	paths := t.json.fields.paths()
	for _, path := range t.options.Strings {
		if !slices.Contains(paths, path) {
			t.warn(warnings.JSONColumnType, "--string %q changes nothing, because no record has such a column, only %s", path, listed(paths))
		}
	}
}
