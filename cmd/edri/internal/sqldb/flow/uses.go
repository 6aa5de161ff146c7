package flow

import (
	"maps"
	"slices"
	"strconv"
	"strings"
)

// Relation is the question that a comparison asks.
type Relation int

// The relations. For Sorted and Grouped, both sides of a comparison are the same operand.
const (
	Equal   Relation = iota // Left = Right, or its negation
	Less                    // Left < Right, or its negation
	Sorted                  // order by, min and max
	Grouped                 // group by and partition by
	Matched                 // a column in the two arms of union, intersect or except
)

// Comparison is a place where a statement compares values.
type Comparison struct {
	Relation    Relation
	Left, Right Operand
	// Collation is in lower case, and empty for SQLite's default.
	Collation string
}

// Uses lists the things that a statement does with values.
type Uses struct {
	Comparisons []Comparison
	Calls       []*Origin
	// Rows has the inputs of all columns, for each place that writes a row to a table.
	Rows []Operand
	// These fields have the inputs that are used as booleans, tested for null, and passed to count.
	Conditions, NullTests, Counted Operand
}

// affinityMask selects the affinity in the P5 of a comparison.
const affinityMask = 0x47

// Analyze reads the bytecode of a statement that has "order by" a number of times.
func Analyze(code []Instruction, orders int) Uses {
	p := newProgram(code)
	u := Uses{Comparisons: p.sorts(orders)}
	for at, in := range code {
		switch {
		case in.is("Eq", "Ne", "Lt", "Le", "Gt", "Ge"):
			way := Input{}.with(string(rune(in.P5&affinityMask)), 0)
			c := Comparison{Equal, p.operand(in.P3, whole, at, way), p.operand(in.P1, whole, at, way), collation(in.P4)}
			if !in.is("Eq", "Ne") {
				c = c.less(in.is("Gt", "Le"))
			}
			u.Comparisons = append(u.Comparisons, c)
		case in.is("Found", "NotFound", "SeekGE", "SeekGT", "SeekLE", "SeekLT", "IdxGE", "IdxGT", "IdxLE", "IdxLT"):
			u.Comparisons = append(u.Comparisons, p.lookup(at)...)
		case in.is("Compare") && p.get(at+1).is("Jump") && p.get(at+1).P1 < at:
			u.Comparisons = append(u.Comparisons, p.merge(at)...)
		case in.is("Function", "PureFunc", "AggStep", "Cast"), operators[in.Op] != "":
			call := p.origin(at)
			u.Calls = append(u.Calls, call)
			if call.Name == "min" || call.Name == "max" {
				all := slices.Concat(call.Args...)
				u.Comparisons = append(u.Comparisons, Comparison{Sorted, all, all, collation(p.get(at - 1).P4)})
			}
			if call.Name == "count" {
				u.Counted = append(u.Counted, slices.Concat(call.Args...)...)
			}
		case in.is("If", "IfNot", "Not", "IsTrue"):
			u.Conditions = append(u.Conditions, p.value(in.P1, at)...)
		case in.is("And", "Or"):
			u.Conditions = slices.Concat(u.Conditions, p.value(in.P1, at), p.value(in.P2, at))
		case in.is("IsNull", "NotNull"):
			u.NullTests = append(u.NullTests, p.value(in.P1, at)...)
		case in.is("Insert") && p.opens[in.P1].is("OpenWrite"):
			for _, w := range p.lastWrites(in.P2, at) {
				if record := code[w.at]; record.is("MakeRecord") {
					u.Rows = append(u.Rows, slices.Concat(p.values(record.P1, record.P2, w.at)...))
				}
			}
		}
	}
	return u
}

func (c Comparison) less(swapped bool) Comparison {
	if swapped {
		return Comparison{Less, c.Right, c.Left, c.Collation}
	}
	return Comparison{Less, c.Left, c.Right, c.Collation}
}

// collation reads a name such as "BINARY-8", or a key such as "-N.B".
func collation(name string) string {
	name = strings.TrimPrefix(strings.TrimPrefix(strings.TrimSuffix(name, "-8"), "-"), "N.")
	if name == "B" || name == "BINARY" {
		return ""
	}
	return strings.ToLower(name)
}

// lookup returns the comparisons of a search in an index, or in the list of an "in".
func (p *program) lookup(at int) (list []Comparison) {
	in := p.code[at]
	if p.get(at-1).is("Last") && p.get(at+1).is("Delete") {
		return nil // an "order by" with a limit drops a row
	}
	// A search for equal keys seeks a key, and ends at the same key.
	sameKey := func(other Instruction) bool { return other.P1 == in.P1 && other.P3 == in.P3 && other.P4 == in.P4 }
	equal := in.is("Found", "NotFound") || sameKey(p.get(at-1)) || sameKey(p.get(at+1))
	keys := p.opens[p.original(in.P1)].keys()
	count, _ := strconv.Atoi(in.P4)
	for i, key := range keys[:min(count, len(keys))] {
		c := Comparison{Equal, p.columnOf(in.P1, i, at), p.value(in.P3+i, at), collation(key)}
		if !equal && i == count-1 {
			c = c.less(in.is("SeekGT", "SeekLE", "IdxGT", "IdxLE") != strings.HasPrefix(key, "-"))
		}
		list = append(list, c)
	}
	return list
}

// merge returns the comparisons between the two sorted arms of a compound select.
func (p *program) merge(at int) (list []Comparison) {
	in := p.code[at]
	keys := in.keys()
	var permutation []string
	if before := p.get(at - 1); before.is("Permutation") {
		permutation = strings.Split(strings.Trim(before.P4, "[]"), ",")
	}
	for i, key := range keys[:min(in.P3, len(keys))] {
		column := i
		if i < len(permutation) {
			column, _ = strconv.Atoi(permutation[i])
		}
		c := Comparison{Matched, p.value(in.P1+column, at), p.value(in.P2+column, at), collation(key)}
		list = append(list, c)
	}
	return list
}

// sorts returns the keys of the program's sorters. SQLite also sorts to form groups, and it needs no sorter for an
// "order by" if the groups or an index have that order. So these count as sorted if an "order by" is left over.
func (p *program) sorts(orders int) []Comparison {
	var sorted, grouped []Comparison
	key := func(relation Relation, cursor, i int) Comparison {
		values := p.columnOf(cursor, i, 0)
		return Comparison{relation, values, values, collation(p.opens[cursor].keys()[i])}
	}
	leftOver := orders
	groupKeys := map[int]int{} // by the cursor of each sorter
	for at, in := range p.code {
		open := p.opens[in.P1]
		switch {
		case in.is("Sort", "SorterSort"):
			groupKeys[in.P1] = 0
		case in.is("Compare") && p.get(at+2).is("Gosub"): // the test for the end of a group
			first := slices.Concat(p.value(in.P1, at), p.value(in.P2, at))
			for cursor, count := range groupKeys {
				if count == 0 && first.includes(p.columnOf(cursor, 0, at)) {
					groupKeys[cursor] = in.P3
				}
			}
		case !in.is("Rewind", "Last") || len(open.keys()) == 0:
		case open.is("OpenRead"):
			grouped = append(grouped, key(Grouped, in.P1, 0))
		case in.is("Rewind") && p.get(in.P2).is("AggFinal") && p.get(in.P2-2).is("AggStep") && orders > 0: // group_concat(x order by y)
			sorted = append(sorted, key(Sorted, in.P1, 0))
			leftOver--
		case in.is("Last") && p.get(at+1).is("Column"): // min or max of a window that moves
			sorted = append(sorted, key(Sorted, in.P1, 0))
		}
	}
	for _, cursor := range slices.Sorted(maps.Keys(groupKeys)) {
		count := len(p.opens[cursor].keys())
		for i := range count {
			if i < groupKeys[cursor] || orders == 0 {
				grouped = append(grouped, key(Grouped, cursor, i))
			} else {
				sorted = append(sorted, key(Sorted, cursor, i))
			}
		}
		if count > groupKeys[cursor] {
			leftOver--
		}
	}
	if leftOver > 0 {
		for i := range grouped {
			grouped[i].Relation = Sorted
		}
	}
	return append(sorted, grouped...)
}
