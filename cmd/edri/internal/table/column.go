package table

import (
	"fmt"
	"slices"
	"strings"
)

// The types of columns.
const (
	typeString  = "string"
	typeNumber  = "number"
	typeBoolean = "boolean"
	typeTime    = "time"
)

// The styles in which numbers and dates may be written, as the flags name them.
var (
	decimals   = []string{"point", "comma"}
	dateOrders = []string{"dmy", "mdy", "ymd"}
)

// missing are the words for an absent value. A column of strings keeps them: NA is also Namibia.
var missing = []string{"NA", "N/A", "n/a", "#N/A", "<NA>", "NaN", "nan", "NaT", "NULL", "null", "None", `\N`, "-"}

// Column describes a column. Its JSON form is stable.
type Column struct {
	Name string `json:"name"`
	Type string `json:"type"` // string, number, boolean or time
	// Note says why a column with numbers or times has the type string, or which other type a field of JSON has.
	Note string `json:"note,omitempty"`
}

// maxShown is how many characters of a cell a message shows.
const maxShown = 60

// example is a cell for a message.
type example struct {
	place
	cell string
}

func (e example) String() string { return fmt.Sprintf("%s has %.*q", e.place, maxShown, e.cell) }

// keepFirst sets e, unless it is set already.
func (e *example) keepFirst(next example) {
	if e.line == 0 {
		*e = next
	}
}

// tally counts the cells of a column that have one type.
type tally struct {
	count     int        // cells that fit in some style
	other     example    // the first cell that fits in no style
	against   [3]example // by style, the first cell that fits only in other styles
	ambiguous example    // the first cell whose value depends on the style
}

// count adds a cell to a tally. read returns the cell's value in a style.
func count[V comparable](t *tally, at example, styles []string, read func(style string) (V, bool)) {
	var fits [3]bool
	var last V
	some := false
	for i, style := range styles {
		value, ok := read(style)
		if !ok {
			continue
		}
		if some && value != last {
			t.ambiguous.keepFirst(at)
		}
		fits[i], some, last = true, true, value
	}
	if !some {
		t.other.keepFirst(at)
		return
	}
	t.count++
	for i := range styles {
		if !fits[i] {
			t.against[i].keepFirst(at)
		}
	}
}

// possible returns the styles that no cell contradicts.
func (t *tally) possible(styles []string) (left []string) {
	for i, style := range styles {
		if t.against[i].line == 0 {
			left = append(left, style)
		}
	}
	return left
}

// column collects the evidence for a column's type.
type column struct {
	Column
	style     string // of its numbers or dates
	keep      bool   // Options.Strings names it, or the stored events have strings
	convert   bool   // Options.Numbers names it
	decimal   string // the mark that Options.Decimals gives to this column alone
	eventTime bool   // its dates are the events' times
	used      bool   // it has a name or a cell

	first  example // the first value
	marker example // the first word for an absent value

	values, booleans, amounts int
	numbers, times            tally
	zoneless, shortYear       example
	dateOnly                  example
	// code is the first number that may be a code or a version, such as 12E3, or 3.10 in a column that also has 3.1.
	code     example
	versions map[string]bool // the cells so far that end in .1 or .10

	units           units
	nameShape       string // see codeShape
	likeName, years int    // the cells that have nameShape, and the cells that may be years
}

// hopeless is the lead of other cells over times at which a column is no longer searched for times.
const hopeless = 100

// observe takes a trimmed cell that is not empty.
func (c *column) observe(at example) {
	c.used = true
	if slices.Contains(missing, at.cell) {
		c.marker.keepFirst(at)
		return
	}
	c.values++
	c.first.keepFirst(at)
	if strings.EqualFold(at.cell, "true") || strings.EqualFold(at.cell, "false") {
		c.booleans++
	}
	c.compareWithName(at.cell)
	if c.convert {
		c.units.observe(at)
	}
	numbers := c.numbers.count
	count(&c.numbers, at, decimals, func(style string) (string, bool) { return c.number(style, at.cell) })
	if c.numbers.count == numbers && isAmount(at.cell) {
		c.amounts++
	}
	if c.numbers.count == c.values && c.code.line == 0 && c.mayBeCode(at.cell) {
		c.code = at
	}
	if c.eventTime || c.values < 2*c.times.count+hopeless {
		c.observeTime(at)
	}
}

// mayBeCode takes a cell that is a number. Programs write exponents with a sign, or after a single digit.
func (c *column) mayBeCode(cell string) bool {
	const maxVersionDigits = 4
	whole, rest := cutDigits(cell)
	if len(whole) <= maxVersionDigits && (rest == ".1" || rest == ".10") {
		if c.versions == nil {
			c.versions = map[string]bool{}
		}
		c.versions[strings.Clone(cell)] = true
		return c.versions[whole+".1"] && c.versions[whole+".10"]
	}
	exponent, ok := cutAnyPrefix(rest, "e", "E")
	return ok && len(whole) > 1 && isDigits(exponent)
}

func (c *column) observeTime(at example) {
	m, ok := c.moment(at.cell)
	if !ok {
		c.times.other.keepFirst(at)
		return
	}
	before := c.times.count
	count(&c.times, at, dateOrders, m.wall)
	if c.times.count > before && m.timed && m.zone == nil {
		c.zoneless.keepFirst(at)
	}
	if c.times.count > before && !m.timed {
		c.dateOnly.keepFirst(at)
	}
	if c.times.count > before && m.hasShortYear() {
		c.shortYear.keepFirst(at)
	}
}

// moment also takes 20260301, in the column of the events' times.
func (c *column) moment(cell string) (moment, bool) {
	if c.eventTime && isCompactDate(cell) {
		return moment{date: [3]string{cell[:4], cell[4:6], cell[6:]}}, true
	}
	return parseMoment(cell)
}

func isCompactDate(cell string) bool { return len(cell) == len("20060102") && isDigits(cell) }

// number returns a cell as a number of JSON.
func (c *column) number(style, cell string) (string, bool) {
	if c.convert {
		cell, _ = cutUnit(cell)
	}
	if style == "comma" {
		return parseNumber(cell, ",", ".")
	}
	return parseNumber(cell, ".", ",")
}

// apparentType returns the type that all values have in some style.
func (c *column) apparentType() string {
	switch {
	case c.eventTime:
		return typeTime
	case c.keep:
		return typeString
	case c.convert:
		return typeNumber
	case c.values == 0:
		return typeString
	case c.numbers.count == c.values:
		return typeNumber
	case c.times.count == c.values:
		return typeTime
	case c.booleans == c.values:
		return typeBoolean
	}
	return typeString
}

// typeOf returns the type of a column with only this cell.
func typeOf(cell string) string {
	var c column
	c.observe(example{place{line: 1}, trim(cell)})
	return c.apparentType()
}
