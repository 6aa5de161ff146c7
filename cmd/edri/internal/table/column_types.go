package table

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
)

// Decide gives each column its type and style. Call it once, before Rows and Columns. stored may be nil.
// The error has one line for each doubt about the file. Rows still works then, but its values may be wrong.
func (t *Table) Decide(stored *Comparison) error {
	if stored != nil {
		stored.keepTypes()
	}
	columns := t.columns
	if t.dateAt >= 0 {
		columns = append(slices.Clip(columns), t.times)
	}
	for _, c := range columns {
		c.Type = c.apparentType()
		switch c.Type {
		case typeNumber:
			t.checkNumbers(c)
			t.chooseDecimal(c)
		case typeTime:
			t.chooseDateOrder(c)
		case typeString:
			t.checkStrings(c)
		}
	}
	return errors.Join(t.doubts...)
}

// doubtColumn notes a doubt that strings would also settle.
func (t *Table) doubtColumn(c *column, format string, args ...any) {
	message := fmt.Sprintf(format, args...)
	if !c.eventTime {
		message += fmt.Sprintf(", or keep the cells as they are with --string %q", c.Name)
	}
	t.doubt("column %q: %s", c.Name, message)
}

func (t *Table) checkNumbers(c *column) {
	switch {
	case c.numbers.other.line != 0:
		t.doubtColumn(c, "%s, which is no number: give --null if that means no value", c.numbers.other)
	case c.units.mismatch().line != 0:
		t.doubtColumn(c, "%s, but %s, and numbers would lose the unit: correct the file", c.units.first, c.units.mismatch())
	case c.code.line != 0 && !c.convert:
		t.doubtColumn(c, "%s, which may be a version or a code: give --number %q if 3.10 equals 3.1 and 12E3 is 12000", c.code, c.Name)
	}
}

// chooseDecimal takes no evidence from other columns: coordinates have points even in German files.
func (t *Table) chooseDecimal(c *column) {
	n := &c.numbers
	styles, given := n.possible(decimals), cmp.Or(c.decimal, t.decimal)
	hasCommas := t.layout.separator == ',' && (len(t.columns) > 1 || t.options.Separator != "")
	c.style = "point"
	switch {
	case slices.Contains(styles, given):
		c.style = given
	case len(styles) == 0:
		t.doubtColumn(c, "%s, but %s, so no --decimal fits: correct the file", n.against[0], n.against[1])
	case c.decimal != "":
		t.doubtColumn(c, "%s, which does not fit the decimal %s: change --decimal", n.against[slices.Index(decimals, given)], given)
	case hasCommas && styles[0] == "comma":
		t.doubtColumn(c, "%s, which may have a decimal comma: give --decimal comma", n.against[0])
	case hasCommas, len(styles) == 1, n.ambiguous.line == 0:
		c.style = styles[0]
	default:
		t.doubtColumn(c, "%s, whose mark may separate decimals or thousands: give --decimal point or --decimal comma (for this column alone, --decimal %q)",
			n.ambiguous, c.Name+"=comma")
	}
}

func (t *Table) chooseDateOrder(c *column) {
	const remedy = "give --date-order dmy, mdy or ymd"
	if zoneless := cmp.Or(c.zoneless, c.dateOnly); c.eventTime && zoneless.line != 0 && t.zone == nil {
		t.doubtColumn(c, "%s, which has no offset: give --zone, such as UTC or Europe/Berlin", zoneless)
	}
	styles, given := c.times.possible(dateOrders), t.options.DateOrder
	c.style = cmp.Or(given, append(styles, dateOrders[0])[0])
	switch {
	case c.times.count == 0 && c.values > 0:
		t.doubtColumn(c, "%s, which is no time such as 2026-03-01 13:45:40+02:00; for Unix times, give --time-unit", c.times.other)
	case slices.Contains(styles, given), given != "" && len(styles) == 0: // cells in another order make bad rows
	case given != "":
		t.doubtColumn(c, "%s, which does not fit --date-order %s: change that flag", c.times.against[slices.Index(dateOrders, given)], given)
	case len(styles) == 0:
		t.doubtColumn(c, "%s, but %s: %s", c.times.against[0], c.times.against[1], remedy)
	case c.shortYear.line != 0:
		t.doubtColumn(c, "%s, whose year has two digits: to read it as 1969 to 2068, %s", c.shortYear, remedy)
	case len(styles) > 1 && c.times.ambiguous.line != 0:
		t.doubtColumn(c, "%s, which may begin with the day or the month: %s", c.times.ambiguous, remedy)
	}
}

// checkStrings doubts a column of strings in which a reader would expect numbers or times.
func (t *Table) checkStrings(c *column) {
	const stray = "most cells are %ss, but %s: give --null %.*q if that means no value"
	other := c.numbers.other
	switch {
	case c.keep, c.values == 0 && c.marker.line == 0:
	case c.values == 0:
		t.doubtColumn(c, "it has only words such as %[1]q: give --null %[1]q if that means no value", c.marker.cell)
	case isDigits(strings.TrimPrefix(other.cell, "+")):
		c.Note = other.String() + ", which a number would not keep"
	case 2*c.times.count >= c.values:
		t.doubtColumn(c, stray, typeTime, c.times.other, maxShown, c.times.other.cell)
	case 2*(c.numbers.count+c.amounts) < c.values:
	case isAmount(other.cell):
		t.doubtColumn(c, "%s: give --number %q to store such amounts as numbers without their unit", other, c.Name)
	default:
		t.doubtColumn(c, stray, typeNumber, other, maxShown, other.cell)
	}
}
