package filter

import (
	"fmt"
	"strings"
	"time"
)

// maxCorrected is the length of the longest list of "in" that gets a correction.
const maxCorrected = 4

// likeTheEvents begins a correction that only shows the form of a value.
const likeTheEvents = "the value as the events do, as in "

var signs = map[Op]string{Equal: "=", Less: "<", LessEqual: "<=", More: ">", MoreEqual: ">=", Prefix: "prefix", Contains: "contains"}

// corrected returns the comparison that reads an example as its author probably means, or "" if the language has none.
// The example is a value of the event, as JSON.
func (d doubtful) corrected(example string) string {
	c := d.condition
	if len(c.written) > maxCorrected {
		return ""
	}
	var parts []string
	for _, want := range c.written {
		part := d.correctedFor(want, example)
		if part == "" || strings.HasPrefix(part, likeTheEvents) {
			return part
		}
		parts = append(parts, part)
	}
	text := strings.Join(parts, " or ")
	if c.unequal {
		text = "not (" + text + ")"
	} else if len(parts) > 1 || strings.Contains(text, " and ") {
		text = "(" + text + ")"
	}
	switch d.doubt {
	case withinPeriod:
		text += ` for the whole period, or add a time of day such as 00:00 for its first moment`
	case otherDay:
		text += ` for the days of that offset, or end the time with Z for UTC`
	}
	return text
}

func (d doubtful) correctedFor(want Token, example string) string {
	c := d.condition
	name, sign, bare := shown(c.field.name), signs[c.op], shown(want.Text)
	value := bare
	if want.Kind == Text {
		value = quote(bare)
	}
	between := func(value string) string { return fmt.Sprintf("%s >= %s and %[1]s <= %[2]s", name, value) }
	have := strings.Trim(example, `"`)
	bothNumbers := isDecimal([]byte(have)) && isDecimal([]byte(want.Text))
	_, isTime := readTime([]byte(have))
	againstYear := d.doubt == otherType && isTime && isYear([]byte(bare)) && (c.op == Equal || c.op.orders())
	switch {
	case againstYear && (c.op == Less || c.op == MoreEqual):
		return name + " " + sign + " " + quote(bare+"-01-01")
	case d.doubt == noWildcard && strings.HasSuffix(bare, "*"):
		return name + " prefix " + quote(strings.TrimSuffix(bare, "*"))
	case d.doubt == numbersAsText:
		return name + " " + sign + " " + bare
	case d.doubt == sameTime:
		return between(value)
	case d.doubt == withinPeriod, againstYear:
		return wholePeriod(name, c.op, want.Text)
	case d.doubt == otherDay && c.op != Equal && strings.LastIndexAny(have, "+-") > len(time.DateOnly):
		return fmt.Sprintf(`%s %s "%.10s 00:00%s"`, name, sign, bare, shown(have[strings.LastIndexAny(have, "+-"):]))
	case d.doubt == otherLayout && c.op == Equal && !isTime:
		return likeTheEvents + name + " = " + shown(example)
	case d.doubt != otherType && d.doubt != sameNumber:
		return ""
	case example[0] == '[' && c.op == Contains:
		return name + "[*] = " + value
	case example[0] == '[':
		return name + "[*] " + sign + " " + value
	case example[0] == '{':
		return name + ".NAME " + sign + " " + value
	case c.op != Equal:
		return ""
	case bothNumbers && (strings.Contains(have+want.Text, ".") || len(have) > 1 && have[0] == '0'):
		return between(bare)
	case bothNumbers:
		return fmt.Sprintf("%s in (%s, %s)", name, bare, quote(bare))
	}
	return likeTheEvents + name + " = " + shown(example)
}

// wholePeriod returns a comparison with a day, a month or a year that covers all of its moments.
func wholePeriod(name string, op Op, period string) string {
	layout := time.DateOnly[:min(len(period), len(time.DateOnly))]
	start, err := time.Parse(layout, period)
	if err != nil {
		return ""
	}
	var end time.Time
	switch layout {
	case "2006":
		end = start.AddDate(1, 0, 0)
	case "2006-01":
		end = start.AddDate(0, 1, 0)
	case time.DateOnly:
		end = start.AddDate(0, 0, 1)
	default:
		return ""
	}
	first, next := quote(start.Format(time.DateOnly)), quote(end.Format(time.DateOnly))
	switch op {
	case Equal:
		return fmt.Sprintf("%s >= %s and %[1]s < %[3]s", name, first, next)
	case More:
		return name + " >= " + next
	}
	return name + " < " + next
}
