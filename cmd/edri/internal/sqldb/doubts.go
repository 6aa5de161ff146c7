package sqldb

import (
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/warnings"
)

// SQLite compares and computes with values of any kind without an error: every text is greater than every number,
// '9' is greater than '10', and a time minus a time is a number of years. This file warns of such uses.

// startOfTime matches a text such as 2026-03, which is a proper bound for times that are compared as texts.
var startOfTime = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^\d{4}(-\d[\d:](-\d[\d:].*)?)?[-.]?$`) })

// sortsAmong reports whether a text is the start of a time of a form.
func sortsAmong(times form, text string) bool {
	const day = len(time.DateOnly)
	hasClock := len(text) > day+1
	if hasClock && !times.isDate() && text[day] != times.separator || len(text) >= day && !hasMonth(text) {
		return false
	}
	return startOfTime().MatchString(text)
}

// warnOfValues runs after the statement, when the sources have their examples.
func (s *statement) warnOfValues() {
	s.warnOfJulianClocks() // before the other warnings call julianday on examples
	s.warnOfJSONColumns()
	s.warnOfPathConditions()
	for _, c := range s.uses.Comparisons {
		if c.Relation == flow.Equal && c.Collation == "" {
			s.warnOfRunColumns(c.Left, c.Right)
			s.warnOfRunColumns(c.Right, c.Left)
		}
		s.warnOfAbsentTimes(c.Left, c.Right)
		s.warnOfDayBounds(c.Left, c.Right)
		s.warnOfDayBounds(c.Right, c.Left)
		right := s.examplesOf(c.Right)
		for _, a := range s.examplesOf(c.Left) {
			for _, b := range right {
				if s.warnOfContainer(c, a, b) || s.warnOfContainer(c, b, a) || s.warnOfTimeParts(c, a, b) {
					continue
				}
				if a.kind == b.kind {
					s.warnOfTextOrder(c, a, b)
					s.warnOfMilliseconds(a, b)
					s.warnOfMilliseconds(b, a)
				} else {
					s.warnOfKinds(c, a, b)
					s.warnOfKinds(c, b, a)
				}
			}
		}
	}
	for _, call := range s.uses.Calls {
		if isJudged(call.Name) || isPattern(call.Name) {
			s.warnOfAbsentTimes(call.Args...)
		}
		switch {
		case slices.Contains(arithmetic, call.Name):
			s.warnOfArithmetic(call)
		case slices.Contains(dateFunctions, call.Name):
			s.warnOfNullDates(call)
			s.warnOfFixedFormat(call)
			s.warnOfJulianDays(call)
			s.warnOfOtherDays(call)
		case call.Name == "length":
			s.warnOfArrayLength(call)
		case isPattern(call.Name):
			s.warnOfTimePatterns(call)
		}
	}
	for _, row := range s.uses.Rows {
		if !slices.ContainsFunc(row, func(in flow.Input) bool { return strings.HasSuffix(s.nameOf(in), ".stamp") }) {
			s.warnOfAbsentTimes(row)
		}
	}
}

// warnOfAbsentTimes is silent if the statement itself tests for an absent time.
func (s *statement) warnOfAbsentTimes(operands ...flow.Operand) {
	for _, in := range slices.Concat(operands...) {
		from := s.observed(in.Origin)
		if from != nil && from.isEventTime && from.hadNull && !in.NotNull && !s.withViews.testsForNull("time") {
			s.warn(warnings.SQLNullValue, "%s is null for events without a time of their own; write coalesce(time, stamp), which events has as the column %s",
				from.name, timeOrStamp)
		}
	}
}

// warnOfKinds judges a number or a time that meets a text of another kind.
func (s *statement) warnOfKinds(c flow.Comparison, a, text example) {
	if text.kind == numberKind || text.from.constant && (text.kind == emptyKind || c.Relation >= flow.Sorted && text.kind == wordKind) {
		return // the statement's own placeholder
	}
	ordered := c.Relation == flow.Less || c.Relation == flow.Sorted
	searched := c.Relation == flow.Equal && a.from.constant != text.from.constant
	switch a.kind {
	case numberKind:
		switch {
		case searched && expectsBothKinds(a, text):
		case !ordered && !searched && text.kind != numeralKind:
		case text.from.constant:
			s.warn(warnings.SQLMixedTypes, "%v is compared with %v, and a number is less than every text; compare with a value without quotes", a, text)
		default:
			s.warn(warnings.SQLMixedTypes, "%v is compared with %v, and a text is greater than every number; write cast(... as numeric), or unixepoch(...) for a time", text, a)
		}
	case timeKind:
		misspelt := searched && text.from.constant && countDigits(text.text()) > 0
		if (ordered || misspelt) && !sortsAmong(a.form, text.text()) {
			s.warn(warnings.SQLTimeForm, "%v is not a time, and is compared with %v; write times as '2026-03-01 10:00', and leave a value out with nullif(..., '')", text, a)
		}
	case numeralKind:
		if c.Relation == flow.Less && a.from.constant && text.kind == emptyKind {
			s.warn(warnings.SQLMixedTypes, "%v is not a number, and is compared with %v; leave it out with nullif(..., '')", text, a)
		}
	}
}

// expectsBothKinds reports whether a search for a constant allows for numbers and texts, as in: n in (7, '7'), or n != 'n/a'.
func expectsBothKinds(number, text example) bool {
	from := varying(number, text).from
	switch {
	case text.kind != numeralKind:
		return from.searched[text.value] && slices.ContainsFunc(from.examples, func(e example) bool { return e.value == text.value })
	case text.from.constant:
		return from.searched[text.number()]
	}
	return from.searched[number.text()]
}

// warnOfTextOrder judges two values of one kind.
func (s *statement) warnOfTextOrder(c flow.Comparison, a, b example) {
	asText := c.Collation == "" || c.Collation == "nocase" || c.Collation == "rtrim"
	if c.Collation == timeOrTextCollation {
		utc := zone{time.UTC}
		asText = !formOf(utc.asOwnTime(a.text())).isOwnTime() || !formOf(utc.asOwnTime(b.text())).isOwnTime()
	}
	switch {
	case !asText, a.isCode(), b.isCode():
	case a.kind == numeralKind && s.db.zone.mayDiffer(c.Relation, a, b):
		s.warn(warnings.SQLMixedTypes, "numbers such as %v are compared as text, in which 9 is greater than 10, and 1.0 is not 1; write cast(... as numeric)", varying(a, b))
	case a.kind == timeKind && s.db.zone.mayDiffer(c.Relation, a, b):
		s.warn(warnings.SQLTimeForm, "%v is compared as text with a time of another form, %v; put each into datetime(..., 'subsec')", a, b)
	}
}

func varying(a, b example) example {
	if a.from.constant {
		return b
	}
	return a
}

// mayDiffer reports whether numerals or times like a and b may have a relation as texts that they lack by their meaning, or the reverse.
func (z zone) mayDiffer(relation flow.Relation, a, b example) bool {
	equality := relation == flow.Equal || relation == flow.Grouped || relation == flow.Matched
	showsClock := func(e example) bool {
		return e.zone == "" || z.writes(e) || z.isUTC() && (e.zone == "Z" || e.zone == "+00:00")
	}
	switch {
	case a.from.hasBound(b) || b.from.hasBound(a):
		asText, meant := z.orders(a, b)
		if equality {
			return (asText == 0) != (meant == 0)
		}
		return (asText < 0) != (meant < 0)
	case a.kind == numeralKind && equality:
		return a.decimals != b.decimals
	case a.kind == numeralKind:
		return a.width != b.width || a.width == 0 || relation == flow.Less && a.decimals < b.decimals
	case equality && !a.from.constant && !b.from.constant && z.writes(a) && z.writes(b): // each moment has one such text
		return false
	case b.isDate() && showsClock(a):
		return equality && a.midnight
	case a.isDate() && showsClock(b):
		return relation != flow.Sorted && b.midnight
	}
	// Without a zone, the shorter form of a time only sorts before the longer form of the same time.
	harmless := a.zone == "" && (relation == flow.Sorted || relation == flow.Less && a.width > b.width)
	return a.separator != b.separator || a.zone != b.zone || a.width != b.width && !harmless
}

func (s *statement) warnOfArithmetic(call *flow.Origin) {
	for i, arg := range call.Args {
		for _, e := range s.examplesOf(arg) {
			switch {
			case i == 1 && strings.HasPrefix(call.Name, "percentile"):
				if call.Name == "percentile" && 0 < e.number() && e.number() < 1 {
					s.warn(warnings.SQLOtherMeaning, "percentile takes 0 to 100, and got %v; percentile_cont takes 0 to 1", e)
				}
				if call.Name == "percentile_disc" && !slices.Contains([]float64{0, 0.5, 1}, e.number()) {
					s.warn(warnings.SQLOtherMeaning, "percentile_disc rounds its rank down, so for %v it may give a lower value than other databases; percentile_cont agrees with them", e)
				}
			case e.kind == timeKind:
				s.warn(warnings.SQLTimeForm, "%q needs numbers, and got the time %v; write unixepoch(...) for seconds, or date(..., '-7 days')", call.Name, e)
			case e.kind == wordKind, e.kind == emptyKind:
				s.warn(warnings.SQLMixedTypes, "%q needs numbers, and got %v; leave it out with nullif, or repair it with replace", call.Name, e)
			case e.kind == numeralKind && e.decimals > 0 && len(e.text()) > floatDigits+1 && len(call.Name) == 1:
				s.warn(warnings.SQLRoundedNumber, "%q rounds %v; decimal_add, decimal_sub and decimal_mul keep all digits", call.Name, e)
			}
		}
	}
	switch call.Name {
	case "/":
		s.warnOfDivision(call.Args[0], call.Args[1])
	case "%":
		if slices.ContainsFunc(call.Args, s.mayHaveFraction) {
			s.warn(warnings.SQLDroppedFraction, "%% drops the fractions of both numbers before it divides; write mod(a, b)")
		}
	case "cast as integer":
		if slices.ContainsFunc(call.Args[0], s.scalesFraction) {
			s.warn(warnings.SQLDroppedFraction, "cast(... as integer) drops the fraction of an inexact product, so 19.99 * 100 becomes 1998; write cast(round(...) as integer)")
		}
	}
}

func (s *statement) warnOfFixedFormat(call *flow.Origin) {
	if call.Name != "strftime" || len(call.Args) == 0 || !isConstant(call.Args[0]) {
		return
	}
	for _, format := range s.examplesOf(call.Args[0]) {
		if !strings.Contains(format.text(), "%") {
			s.warn(warnings.SQLTimeForm, "strftime returns its format %v unchanged; write a format such as '%%Y-%%m-%%d'", format)
		}
	}
}

func (s *statement) warnOfNullDates(call *flow.Origin) {
	var failed []example
	worked := false
	for _, args := range s.exampleCalls(call) {
		var result source
		s.db.feed(&result, "select "+callText(call.Name, len(args)), args...)
		worked = worked || !result.hadNull
		if result.hadNull && !slices.ContainsFunc(args, func(e example) bool { return e.kind == emptyKind }) {
			failed = args
		}
	}
	if failed == nil || worked && slices.ContainsFunc(failed, func(e example) bool { return e.from.invented }) {
		return
	}
	var shown []string
	for _, e := range failed {
		shown = append(shown, e.String())
	}
	s.warn(warnings.SQLTimeForm, "%s(%s) gives null; write times as '2026-03-01 10:00', and modifiers as '-7 days', 'start of month' or 'unixepoch'",
		call.Name, strings.Join(shown, ", "))
}
