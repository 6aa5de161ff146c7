package sqldb

import (
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/filter"
)

const (
	julianDayOfYear0 = 1721059
	// minUnixMilliseconds is in the year 1973. As seconds, it would be after the year 5000.
	minUnixMilliseconds = 1e11
)

// checkJulianDays refuses a year or a duration that a date function gets without a modifier.
func (vc *valueChecker) checkJulianDays(call *flow.Origin) {
	args := call.Args
	if call.Name == "strftime" && len(args) > 0 {
		args = args[1:]
	}
	if len(args) != 1 {
		return
	}
	for _, e := range vc.sources.examplesOf(args[0]) {
		if !e.from.invented && 1 < e.number() && e.number() < julianDayOfYear0 {
			vc.refuse("%s reads %v as days since 4714 BC; write a date as '2026-03-01', or add 'unixepoch' for seconds", call.Name, e)
		}
	}
}

func (vc *valueChecker) checkMilliseconds(seconds, other example) {
	if seconds.from.name == "unixepoch" && other.number() > minUnixMilliseconds {
		vc.refuse("unixepoch gives seconds, and is compared with %v; divide milliseconds by 1000.0", other)
	}
}

// checkTimePatterns refuses a pattern that has a T after its date while the times have a space, or the reverse.
func (vc *valueChecker) checkTimePatterns(call *flow.Origin) {
	const day = len(time.DateOnly)
	for _, pattern := range vc.sources.examplesOf(call.Args[0]) {
		text := pattern.text()
		if len(text) <= day || !formOf(text[:day]).isDate() || strings.IndexByte(" T", text[day]) < 0 {
			continue
		}
		for _, e := range vc.sources.examplesOf(call.Args[1]) {
			if e.kind == timeKind && e.separator != text[day] {
				vc.refuse("the pattern %v cannot match times of the form %v; compare date(...), or use >= and <", pattern, e)
			}
		}
	}
}

var clockPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`(?i)^\d\d?:\d\d(:\d\d(\.\d+)?)?( ?[ap]m)?$`) })

func (e example) isClock() bool { return e.kind == wordKind && clockPattern().MatchString(e.text()) }

// layout returns the text with a zero for each digit.
func (e example) layout() string {
	return strings.Map(func(r rune) rune {
		if '0' <= r && r <= '9' {
			return '0'
		}
		return r
	}, e.text())
}

var periodPattern = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`^[12]\d{3}(-\d\d){0,2}$`) })

// isPeriod recognizes a year, a month or a day, such as 2026-03.
func isPeriod(text string) bool { return periodPattern().MatchString(text) }

// checkDates judges a date that is ordered alphabetically, or is searched with a constant that cannot equal it.
func (vc *valueChecker) checkDates(c flow.Comparison, date, other example) {
	have, want := filter.DateFormOf(date.text()), filter.DateFormOf(other.text())
	period := other.from.constant && other.kind != numberKind && isPeriod(other.text())
	switch {
	case !have.IsDate(), date.from.constant, !want.IsDate() && !period:
	case (c.Relation == flow.Less || c.Relation == flow.Sorted) && have.SortsWrongly() && date.value != other.value:
		vc.refuse("dates such as %v are ordered alphabetically, and not by time; convert them to the form '2026-03-01' first", date)
	case c.Relation != flow.Equal, !other.from.constant:
	case date.kind == timeKind && c.Collation != "": // with the collation of times, a day means its midnight
	case date.kind == timeKind && period && len(date.text()) > len(other.text()):
		vc.refuse("%v is longer than %v, so they are never equal; write substr(%s, 1, %d)", date, other, vc.expressionOf(date), len(other.text()))
	case have != want && (date.kind != timeKind || other.kind != timeKind): // checkTextOrder judges two times
		vc.refuse("%v has another form than %v, so they are never equal; write the date in the form of the data", date, other)
	}
}

// checkTimeParts judges parts of times, such as 09:00, 03 and 2026-03, which compare rightly as texts only
// if they have one layout. It reports whether it found a mistake.
func (vc *valueChecker) checkTimeParts(c flow.Comparison, a, b example) bool {
	isText := func(e example) bool { return e.kind != numberKind && countDigits(e.text()) > 0 }
	if !isText(a) || !isText(b) || c.Collation != "" && c.Collation != timeOrTextCollation || !layoutsClash(c.Relation, a, b) {
		return false
	}
	vc.refuse("%v is compared as text with %v; write both with the same fields and with leading zeros, as in '09:00:00', '03' or '2026-03-31'", a, b)
	return true
}

func layoutsClash(relation flow.Relation, a, b example) bool {
	isPart := func(e example) bool { return e.from.isTimePart || e.isClock() }
	switch {
	case a.kind == timeKind:
		return false
	case b.kind == timeKind: // a month is less than its own first day; years such as 0000 and 9999 stand for no bound
		return relation == flow.Less && isPeriod(a.text()) && len(a.text()) < len(time.DateOnly) && "1900" < a.text() && a.text() < "2100"
	case !isPart(a) && !isPart(b), a.layout() == b.layout():
		return false
	case relation == flow.Sorted, relation == flow.Grouped:
		isPM := func(e example) bool { return strings.HasSuffix(strings.ToLower(e.text()), "pm") }
		return relation == flow.Sorted && a.isClock() && b.isClock() && (countDigits(a.text()) != countDigits(b.text()) || isPM(a) != isPM(b))
	case a.kind == numeralKind && b.kind == numeralKind: // checkTextOrder judges their order
		return relation != flow.Less
	}
	// "09:00:00 < 09:00" is false as text too.
	rest, isLonger := strings.CutPrefix(a.layout(), b.layout())
	return relation != flow.Less || !isLonger || rest[0] == '0' || strings.ContainsAny(rest, "mM")
}
