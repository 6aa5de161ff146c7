package table

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/warnings"
)

// decide gives each column its type and style, once all cells are counted.
func (t *Table) decide() error {
	columns := t.columns
	if t.dateAt >= 0 {
		columns = append(slices.Clip(columns), t.times)
	}
	var shown []string // the styles that some column proves
	for _, c := range columns {
		c.Type = c.apparentType()
		if styles := c.styles(); len(styles) == 1 && !slices.Contains(shown, styles[0]) {
			shown = append(shown, styles[0])
		}
	}
	for _, c := range columns {
		var err error
		switch c.Type {
		case typeNumber:
			c.style, err = t.decimalOf(c, shown)
			if c.code.line != 0 {
				t.warn(warnings.CSVColumnType, "column %q becomes numbers, so 3.10 equals 3.1 and 12E3 is 12000; %s, and if that is a version or a code, give --string %q",
					c.Name, c.code, c.Name)
			}
		case typeTime:
			c.style, err = t.dateOrderOf(c, shown)
			if c.eventTime && c.dateOnly.line != 0 && t.zone == nil {
				t.warn(warnings.DoubtfulTime, "in column %q, %s, which becomes midnight in UTC, and so falls on the day before in zones west of UTC; give the --zone in which you count days, or --zone UTC",
					c.Name, c.dateOnly)
			}
		case typeString:
			t.explainStrings(c)
		}
		if err != nil && !c.eventTime {
			err = fmt.Errorf("%w, or keep the cells as they are with --string %q", err, c.Name)
		}
		if err != nil {
			return fmt.Errorf("column %q: %w", c.Name, err)
		}
	}
	return nil
}

// styles returns the styles that fit all numbers or dates of the column.
func (c *column) styles() []string {
	switch c.Type {
	case typeNumber:
		return c.numbers.possible(decimals)
	case typeTime:
		return c.times.possible(dateOrders)
	}
	return nil
}

// only returns the single style that is in both lists, or "".
func only(styles, shown []string) string {
	both := slices.DeleteFunc(slices.Clone(styles), func(s string) bool { return !slices.Contains(shown, s) })
	if len(both) != 1 {
		return ""
	}
	return both[0]
}

func (t *Table) decimalOf(c *column, shown []string) (string, error) {
	styles, n := c.styles(), &c.numbers
	given, proven := t.options.Decimal, only(styles, shown)
	switch {
	case slices.Contains(styles, given):
		return given, nil
	case len(styles) == 0:
		return "", fmt.Errorf("%s, but %s, so no --decimal fits: correct the file", n.against[0], n.against[1])
	case given != "":
		return "", fmt.Errorf("%s, which does not fit --decimal %s: change that flag", n.against[slices.Index(decimals, given)], given)
	case len(styles) == 2 && n.ambiguous.line == 0:
		return "point", nil
	case proven == "point" && (len(styles) == 1 || t.layout.separator != ';'):
		// Between semicolons, another column is no proof: coordinates have points even in German files.
		return "point", nil
	case proven == "comma" && t.layout.separator == ';': // spreadsheets use the two together
		return "comma", nil
	case proven == "" && t.layout.separator == ',' && !strings.Contains(n.ambiguous.cell, ","):
		return "point", nil
	case len(styles) == 1:
		return "", fmt.Errorf("%s, which may have a decimal comma: give --decimal comma", n.against[0])
	}
	return "", fmt.Errorf("%s, whose mark may separate decimals or thousands: give --decimal point or --decimal comma", n.ambiguous)
}

func (t *Table) dateOrderOf(c *column, shown []string) (string, error) {
	const remedy = "give --date-order dmy, mdy or ymd"
	styles, given := c.styles(), t.options.DateOrder
	switch {
	case c.times.count == 0 && c.values > 0:
		return "", fmt.Errorf("%s, which is no time such as 2026-03-01 13:45:40+02:00; for Unix times, give --time-unit", c.times.other)
	case c.eventTime && c.zoneless.line != 0 && t.zone == nil:
		return "", fmt.Errorf("%s, which has no offset: give --zone, such as UTC or Europe/Berlin", c.zoneless)
	case slices.Contains(styles, given), given != "" && len(styles) == 0: // cells in another order make bad rows
		return given, nil
	case given != "":
		return "", fmt.Errorf("%s, which does not fit --date-order %s: change that flag", c.times.against[slices.Index(dateOrders, given)], given)
	case len(styles) == 0:
		return "", fmt.Errorf("%s, but %s: %s", c.times.against[0], c.times.against[1], remedy)
	case c.shortYear.line != 0:
		return "", fmt.Errorf("%s, whose year has two digits: to read it as 1969 to 2068, %s", c.shortYear, remedy)
	case c.times.ambiguous.line == 0, only(styles, shown) != "":
		return cmp.Or(only(styles, shown), styles[0]), nil
	}
	return "", fmt.Errorf("%s, which may begin with the day or the month: %s", c.times.ambiguous, remedy)
}

// explainStrings warns of a column of strings in which a reader would expect numbers or times.
func (t *Table) explainStrings(c *column) {
	other := c.numbers.other
	switch {
	case !c.keep && c.values == 0 && c.marker.line != 0:
		t.warn(warnings.CSVColumnType, "column %q has only words such as %q, which stay strings; give --null %q if that means no value, or --string to accept strings",
			c.Name, c.marker.cell, c.marker.cell)
		return
	case c.keep, c.values == 0:
		return
	case isDigits(strings.TrimPrefix(other.cell, "+")):
		c.Note = other.String() + ", which a number would not keep"
		return
	case 2*c.times.count >= c.values:
		other = c.times.other
	case 2*(c.numbers.count+c.amounts) < c.values:
		return
	}
	c.Note = other.String()
	t.warn(warnings.CSVColumnType, "column %q stays strings, because %s; give --null if that means no value, or --string to accept strings", c.Name, other)
}

// warnOfSpaces warns of a single column whose first row looks like several cells between spaces.
func (t *Table) warnOfSpaces(first record) {
	if len(t.columns) != 1 || len(first.cells) != 1 || t.options.Separator != "" || t.columns[0].keep || t.columns[0].apparentType() != typeString {
		return
	}
	fields := strings.Fields(first.cells[0])
	hasNumber := slices.ContainsFunc(fields, func(field string) bool { return typeOf(field) == typeNumber })
	if len(fields) > 1 && hasNumber && len(strings.Fields(t.columns[0].Name)) > 1 {
		t.warn(warnings.CSVLayout, "the file is read as one column with the name %q; if spaces separate its cells, replace them with commas", t.columns[0].Name)
	}
}

// checkHeader fails if the detected header looks like data, or if the first row looks like the header.
func (t *Table) checkHeader(first record) error {
	if t.options.HeaderLine != 0 || t.options.Columns != nil {
		return nil
	}
	header := t.layout.header
	if fields := strings.Fields(strings.Join(header.cells, " ")); len(header.cells) == 1 && len(fields) > 1 &&
		!slices.ContainsFunc(fields, func(field string) bool { return typeOf(field) != typeNumber }) {
		return fmt.Errorf("%s, which looks like numbers between spaces and not like a header: separate the cells with commas, and give --columns",
			example{header.place, header.cells[0]})
	}
	onlyWords := !slices.ContainsFunc(first.cells, func(cell string) bool { return typeOf(cell) != typeString })
	for i, c := range t.columns {
		name := trim(header.cells[i])
		isYear := i > 0 && len(name) == 4 && name >= "1900" && name < "2100" && isDigits(name)
		kind := typeOf(name)
		isData := kind != typeString && kind == c.apparentType()
		if t.Count == 0 {
			isData = kind != typeString || isDigits(name) || isAmount(name)
		}
		if isData && !isYear {
			return fmt.Errorf("%s, which does not look like a column's name: give --header-line, or --columns if the file has no header", example{header.place, name})
		}
		for _, typed := range []*tally{&c.numbers, &c.times} {
			isOnlyOther := typed.count > 0 && typed.count == c.values-1 && typed.other.line == first.line
			if onlyWords && isOnlyOther && !c.keep && !strings.ContainsAny(typed.other.cell, "0123456789") {
				return unclearHeader(header.line, first.line)
			}
		}
	}
	return nil
}
