package table

import (
	"cmp"
	"errors"
	"io"
	"maps"
	"slices"

	"github.com/edri-io/edri/event"
)

const (
	maxComparedColumns = 1000 // bounds the memory for records whose keys are data
	sampledValues      = 32   // of each column
)

// Copies finds an earlier import of which a table may be a copy with a correction in every row. Such a copy shares no
// row with the stored events, but it still shares whole columns, or most of their values. The order of the rows does not matter.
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
	// An import is compared with as many first rows as it has, and with the whole table unless that is much longer or shorter.
	byRows, most := map[uint64][]string{}, uint64(0)
	var near []string
	for _, name := range slices.Sorted(maps.Keys(c.imports)) {
		n := c.imports[name].rows
		if n > 1 && n < c.table.Count {
			byRows[n], most = append(byRows[n], name), max(most, n)
		}
		if 2*max(n, c.table.Count) <= 3*min(n, c.table.Count) {
			near, most = append(near, name), c.table.Count
		}
	}
	var own columnSums
	firstLike := func(names []string) string {
		if at := slices.IndexFunc(names, func(name string) bool { return own.mayCorrect(c.imports[name]) }); at >= 0 {
			return names[at]
		}
		return ""
	}
	rows, err := c.table.Rows("")
	for err == nil && own.rows < most {
		var row Row
		if row, err = rows.Next(); err != nil {
			break
		}
		if r, bad := event.DecodeExportedJSON(row.JSON); bad == nil {
			own.add(&r.Event)
			if name := firstLike(byRows[own.rows]); name != "" {
				return name, nil
			}
		}
	}
	if err != nil && !errors.Is(err, io.EOF) {
		return "", err
	}
	return firstLike(near), nil
}

// columnSums has a hash of the values in each column of some rows.
type columnSums struct {
	rows   uint64
	byPath map[string]*columnSum
}

type columnSum struct {
	sum, first      uint64 // hashes of all values in any order, and of the first value
	varies, hasDays bool
	sample          []valueCount // the values with the lowest hashes, in ascending order
}

type valueCount struct{ hash, count uint64 }

func byHash(a, b valueCount) int { return cmp.Compare(a.hash, b.hash) }

func (c *columnSum) add(hash uint64) {
	c.sum += hash
	c.varies = c.varies || hash != c.first
	switch at, found := slices.BinarySearchFunc(c.sample, valueCount{hash: hash}, byHash); {
	case found:
		c.sample[at].count++
	case at < sampledValues:
		c.sample = slices.Insert(c.sample[:min(len(c.sample), sampledValues-1)], at, valueCount{hash, 1})
	}
}

// nearlyEquals reports whether two thirds of the values occur equally often in both columns. other may be nil.
func (c *columnSum) nearlyEquals(other *columnSum) bool {
	if other == nil || !c.varies || !other.varies {
		return other != nil && c.varies == other.varies && c.first == other.first
	}
	all := slices.SortedFunc(slices.Values(slices.Concat(c.sample, other.sample)), byHash)
	all = slices.CompactFunc(all, func(a, b valueCount) bool { return a.hash == b.hash })
	all = all[:min(len(all), sampledValues)] // both samples know the counts of these
	equal := 0
	for _, value := range all {
		if slices.Contains(c.sample, value) && slices.Contains(other.sample, value) {
			equal++
		}
	}
	return 3*equal >= 2*len(all)
}

func (s *columnSums) add(e *event.Event) {
	s.rows++
	if s.byPath == nil {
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
		column.add(hash)
	})
}

// mayCorrect counts the columns that agree. A column with one value throughout, such as a currency, is no sign of a copy.
// And if the dates and further columns differ, the rows are another day's report about the same things.
func (s *columnSums) mayCorrect(stored *columnSums) bool {
	left := map[uint64]int{}
	for _, column := range stored.byPath {
		left[column.sum]++
	}
	shared, changed, otherDays := 0, min(len(s.byPath), len(stored.byPath)), false
	for _, path := range slices.Sorted(maps.Keys(s.byPath)) {
		column := s.byPath[path]
		if left[column.sum] > 0 {
			left[column.sum]--
		} else if !column.nearlyEquals(stored.byPath[path]) {
			otherDays = otherDays || column.hasDays
			continue
		}
		changed--
		if column.varies || s.rows == 1 {
			shared++
		}
	}
	return shared > 0 && (changed <= 1 || changed <= shared && !otherDays)
}
