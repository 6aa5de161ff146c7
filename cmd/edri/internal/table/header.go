package table

import (
	"regexp"
	"slices"
	"strings"
	"unicode"
)

// checkHeader doubts a detected header that may be a row, and a first row that may be the header.
func (t *Table) checkHeader(first record) {
	t.checkSpaces(first)
	if t.options.HeaderLine != 0 || t.options.Columns != nil {
		return
	}
	const twoHeaders = "the header may be line %d or line %d: give --header-line"
	header := t.layout.header
	if titles := t.layout.titles; len(titles) > 0 {
		if above := titles[len(titles)-1]; above.filled() > 1 && above.line+1 == header.line && !isComment(above) {
			t.doubt(twoHeaders, above.line, header.line)
			return
		}
	}
	onlyWords := !slices.ContainsFunc(first.cells, func(cell string) bool { return typeOf(cell) != typeString })
	if onlyWords && t.layout.spaced && len(t.columns) > 1 && first.filled() == len(t.columns) {
		t.doubt(twoHeaders, header.line, first.line)
		return
	}
	for i, c := range t.columns {
		if t.mayBeValue(i) {
			t.doubt("%s, which does not look like a column's name: give --header-line, or --columns if the file has no header", example{header.place, t.names[i]})
			return
		}
		for _, typed := range []*tally{&c.numbers, &c.times} {
			isOnlyOther := typed.count > 0 && typed.count == c.values-1 && typed.other.line == first.line
			if onlyWords && isOnlyOther && !c.keep && !strings.ContainsFunc(typed.other.cell, unicode.IsDigit) {
				t.doubt(twoHeaders, header.line, first.line)
				return
			}
		}
	}
}

// checkJoinedHeader doubts a row with the header's names in another order. The rows below it would fill the wrong columns.
func (t *Table) checkJoinedHeader(r record) {
	if t.options.HeaderLine != 0 || t.options.Columns != nil || t.named < 2 || r.extent() != t.named || !slices.Contains(t.names[:t.named], trim(r.cells[0])) {
		return
	}
	cells := make([]string, t.named)
	for i := range cells {
		cells[i] = trim(r.cells[i])
	}
	names := t.names[:t.named]
	if !slices.Equal(cells, names) && slices.Equal(slices.Sorted(slices.Values(cells)), slices.Sorted(slices.Values(names))) {
		t.doubt("line %d has the names of the header in another order: import the joined files one by one, or give --header-line %d if it is a row", r.line, t.layout.header.line)
	}
}

// beyondWords matches what the names of columns rarely have: two digits in a row, or an e-mail address.
var beyondWords = regexp.MustCompile(`\d\d|\w@\w`)

// mayBeValue reports whether a cell of the header may as well be a value of its column.
func (t *Table) mayBeValue(at int) bool {
	name, c := t.names[at], t.columns[at]
	kind := typeOf(name)
	switch {
	case t.Count == 0:
		return kind != typeString || isAmount(name) || beyondWords.MatchString(name)
	case isYear(name) && (at > 0 || len(t.names) > 1 && isYear(t.names[1])):
		return c.values > 0 && c.years == c.values
	case kind == typeNumber, isAmount(name):
		return c.numbers.count+c.amounts > 0 || c.values == 0 || c.likeName > 0
	case kind == typeTime:
		return c.times.count > 0 || c.values == 0
	case kind == typeBoolean:
		return c.booleans > 0
	}
	return c.likeName > 0 && 2*c.likeName >= c.values
}

func isYear(cell string) bool {
	return len(cell) == 4 && cell >= "1900" && cell < "2100" && isDigits(cell)
}

// compareWithName collects the evidence for mayBeValue.
func (c *column) compareWithName(cell string) {
	if c.nameShape != "" && codeShape(cell) == c.nameShape {
		c.likeName++
	}
	if isYear(cell) {
		c.years++
	}
}

// hashOrUUID matches the codes whose letters and digits stand at random places.
var hashOrUUID = regexp.MustCompile(`^[0-9a-fA-F]{7}[-0-9a-fA-F]*$`)

// codeShape is the same for codes of one kind: A-17 and BC-2 both give "a-0". It is empty for plain words.
func codeShape(cell string) string {
	switch {
	case strings.IndexByte(cell, '@') > 0:
		return "@"
	case !strings.ContainsFunc(cell, unicode.IsDigit):
		return ""
	case !isDigits(cell) && hashOrUUID.MatchString(cell):
		return "#"
	}
	var shape []rune
	for _, r := range cell {
		if unicode.IsLetter(r) {
			r = 'a'
		} else if unicode.IsDigit(r) {
			r = '0'
		}
		if len(shape) == 0 || shape[len(shape)-1] != r {
			shape = append(shape, r)
		}
	}
	return string(shape)
}

// checkSpaces doubts a single column whose lines look like several cells between spaces.
func (t *Table) checkSpaces(first record) {
	if len(t.columns) != 1 || t.options.Separator != "" || t.columns[0].keep || t.columns[0].apparentType() != typeString {
		return
	}
	names := strings.Fields(t.names[0])
	values := strings.Fields(strings.Join(first.cells, " "))
	isNumber := func(field string) bool { return typeOf(field) == typeNumber }
	if len(names) > 1 && (len(values) > 1 && slices.ContainsFunc(values, isNumber) || isNumber(names[0]) && isNumber(names[1])) {
		t.doubt("%s, which may be several cells: give --separator ' ' if single spaces separate them, or --separator , to read one column",
			example{t.layout.header.place, t.names[0]})
	}
}
