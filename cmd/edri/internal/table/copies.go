package table

import (
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
)

// maxComparedColumns bounds the memory for records whose keys are data.
const maxComparedColumns = 1000

// Copies finds an earlier import of which a table may be a copy with a correction in every row. Such a copy shares no
// row with the stored events, but it still shares whole columns. Their names and the order of the rows do not matter.
type Copies struct {
	table   *Table
	imports map[string]*columnSums
}

// Copies begins a search.
func (t *Table) Copies() *Copies { return &Copies{table: t, imports: map[string]*columnSums{}} }

// Add takes a stored event of the import with the given name.
func (c *Copies) Add(name string, e *event.Event) {
	if only := c.table.options.Type; only != "" && e.Type != only {
		return
	}
	if c.imports[name] == nil {
		c.imports[name] = &columnSums{}
	}
	c.imports[name].add(e)
}

// Find returns the name of an import that is like the table or like its first rows, or "". It may read the file again.
func (c *Copies) Find() (string, error) {
	byRows, most := map[uint64][]string{}, uint64(0)
	for _, name := range slices.Sorted(maps.Keys(c.imports)) {
		if n := c.imports[name].rows; n <= c.table.Count && (n > 1 || c.table.Count == 1) {
			byRows[n], most = append(byRows[n], name), max(most, n)
		}
	}
	var own columnSums
	rows, err := c.table.Rows("")
	for err == nil && own.rows < most {
		var row Row
		if row, err = rows.Next(); err != nil {
			break
		}
		r, bad := event.DecodeExportedJSON(row.JSON)
		if bad != nil {
			continue
		}
		own.add(&r.Event)
		for _, name := range byRows[own.rows] {
			if own.mayCorrect(c.imports[name]) {
				return name, nil
			}
		}
	}
	if errors.Is(err, io.EOF) {
		err = nil
	}
	return "", err
}

// columnSums has a hash of the values in each column of some rows.
type columnSums struct {
	rows   uint64
	byPath map[string]*columnSum
}

type columnSum struct {
	sum, first      uint64 // hashes of all values in any order, and of the first value
	varies, hasDays bool
}

func (s *columnSums) add(e *event.Event) {
	if s.rows++; s.byPath == nil {
		s.byPath = map[string]*columnSum{}
	}
	walkData(e, func(value scalar) {
		cell := value.cell()
		hash, column := hashOfWords(cell, isWestern), s.byPath[string(value.path)]
		if column == nil {
			if len(s.byPath) == maxComparedColumns {
				return
			}
			column = &columnSum{first: hash, hasDays: convertedTime.MatchString(cell)}
			s.byPath[string(value.path)] = column
		}
		column.sum += hash
		column.varies = column.varies || hash != column.first
	})
}

// mayCorrect compares two sets with the same number of rows. A column with one value throughout, such as a currency, is no
// sign of a copy. And if the dates and further columns differ, the rows are another day's report about the same things.
func (s *columnSums) mayCorrect(stored *columnSums) bool {
	left := map[uint64]int{}
	for _, column := range stored.byPath {
		left[column.sum]++
	}
	shared, changed, otherDays := 0, min(len(s.byPath), len(stored.byPath)), false
	for _, column := range s.byPath {
		if left[column.sum] == 0 {
			otherDays = otherDays || column.hasDays
			continue
		}
		left[column.sum]--
		changed--
		if column.varies || s.rows == 1 {
			shared++
		}
	}
	return shared > 0 && (changed <= 1 || changed <= shared && !otherDays)
}
