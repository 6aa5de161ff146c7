package table

import (
	"regexp"
	"strings"
)

const (
	spacePattern = `[ \x{a0}\x{202f}]*`
	unitPattern  = `([A-Z]{0,3}\p{Sc}|[A-Z]{3}|%|kr\.?|zł|Kč|Ft)?`
)

// amountPattern has the groups: sign, unit, sign, digits, sign, unit and sign. A parenthesis counts as a sign.
var amountPattern = regexp.MustCompile(`^` + strings.Join([]string{
	`([-+−(]?)`, unitPattern, `([-+−(]?)`, `([0-9.,](?:[0-9.,'’ \x{a0}\x{202f}]*[0-9])?)`, `([-)]?)`, unitPattern, `([-)]?)`,
}, spacePattern) + `$`)

// cutUnit turns an amount such as ($1,200.00) into -1,200.00 and $. It returns any other cell as it is.
func cutUnit(cell string) (number, unit string) {
	g := amountPattern.FindStringSubmatch(cell)
	if g == nil {
		return cell, ""
	}
	number, unit = strings.ReplaceAll(g[4], " ", "\u00a0"), g[2]+g[6] // here, 601 234 567 is no telephone number
	switch g[1] + g[3] + g[5] + g[7] {
	case "", "+":
		return number, unit
	case "-", "−", "()":
		return "-" + number, unit
	}
	return cell, ""
}

// isAmount reports whether a cell is a number with a currency's symbol, a percent sign or an accountant's minus.
// Letters do not count, since SKU 123 looks like EUR 123.
func isAmount(cell string) bool {
	bare := strings.Trim(cell, "$€£¥₹%()- \u00a0\u202f")
	return bare != cell && bare != "" && strings.Trim(bare, "0123456789.,'’ \u00a0\u202f") == ""
}

// units are the currencies and percent signs of a column.
type units struct {
	name  string  // of the first cell with a unit
	first example // that cell
	other example // the first cell with another unit
	bare  example // the first cell without a unit, other than 0
}

func (u *units) observe(at example) {
	switch _, unit := cutUnit(at.cell); {
	case at.cell == "0":
	case unit == "":
		u.bare.keepFirst(at)
	case u.name == "":
		u.name, u.first = unit, at
	case unit != u.name:
		u.other.keepFirst(at)
	}
}

// mismatch returns a cell that cannot be added to the first, or zero. Among percentages, 0.5 may be 50% or 0.5%.
func (u *units) mismatch() example {
	if u.other.line == 0 && u.name == "%" {
		return u.bare
	}
	return u.other
}
