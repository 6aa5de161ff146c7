package sqldb

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
	"github.com/edri-io/edri/internal/base/warnings"
)

// SQLite compares and computes with values of any kind without an error: every text is greater than every number,
// '9' is greater than '10', and a time minus a time is a number of years. This file refuses such uses.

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

// valueChecker judges the uses of values in a statement that has run. It can only refuse the statement, or warn.
type valueChecker struct {
	db        *DB
	ctx       context.Context
	sources   *sources
	uses      flow.Uses
	withViews tokens
	summed    string // see statement

	refuse func(format string, args ...any)
	warn   warnFunc
}

// warnFunc is statement.warn.
type warnFunc func(w warnings.Warning, format string, args ...any)

func (s *statement) valueChecker() *valueChecker {
	return &valueChecker{
		db: s.db, ctx: s.ctx, sources: &s.sources, uses: s.uses, withViews: s.withViews, summed: s.summed,
		refuse: s.refuse, warn: s.warn,
	}
}

// checkValues runs after the statement, when the sources have their examples.
func (vc *valueChecker) checkValues() {
	vc.checkJSONColumns()
	vc.checkPathConditions()
	for _, c := range vc.uses.Comparisons {
		if c.Relation == flow.Equal && c.Collation == "" {
			vc.warnOfRunColumns(c.Left, c.Right)
			vc.warnOfRunColumns(c.Right, c.Left)
		}
		vc.checkAbsentTimes(c.Left, c.Right)
		vc.checkDayBounds(c.Left, c.Right)
		vc.checkDayBounds(c.Right, c.Left)
		right := vc.sources.examplesOf(c.Right)
		for _, a := range vc.sources.examplesOf(c.Left) {
			for _, b := range right {
				if vc.checkContainer(c, a, b) || vc.checkContainer(c, b, a) || vc.checkTimeParts(c, a, b) {
					continue
				}
				vc.checkDates(c, a, b)
				vc.checkDates(c, b, a)
				vc.checkAmountOrder(c, a, b)
				vc.checkAmountOrder(c, b, a)
				if a.kind == b.kind {
					vc.checkTextOrder(c, a, b)
					vc.checkMilliseconds(a, b)
					vc.checkMilliseconds(b, a)
				} else {
					vc.checkMixedKinds(c, a, b)
					vc.checkMixedKinds(c, b, a)
				}
			}
		}
	}
	for _, call := range vc.uses.Calls {
		if isJudged(call.Name) || isPattern(call.Name) {
			vc.checkAbsentTimes(call.Args...)
		}
		switch {
		case slices.Contains(arithmetic, call.Name), vc.summed != "" && (call.Name == "sum" || call.Name == "avg"):
			vc.checkArithmetic(call)
		case slices.Contains(dateFunctions, call.Name):
			vc.checkNullDates(call)
			vc.checkFixedFormat(call)
			vc.checkJulianDays(call)
			vc.checkOtherDays(call)
		case call.Name == "length":
			vc.checkArrayLength(call)
		case isPattern(call.Name):
			vc.checkTimePatterns(call)
		}
	}
	if vc.summed != "" { // no example has shown it
		vc.refuse("sum and avg need numbers, and got %s; convert such values, or leave their rows out", vc.summed)
	}
	for _, row := range vc.uses.Rows {
		if !slices.ContainsFunc(row, func(in flow.Input) bool { return strings.HasSuffix(vc.sources.nameOf(in), ".stamp") }) {
			vc.checkAbsentTimes(row)
		}
	}
}

// checkAbsentTimes is silent if the statement itself tests for an absent time.
func (vc *valueChecker) checkAbsentTimes(operands ...flow.Operand) {
	for _, in := range slices.Concat(operands...) {
		from := vc.sources.observed(in.Origin)
		if from != nil && from.isEventTime && from.hadNull && !in.NotNull && !vc.withViews.testsForNull("time") {
			vc.refuse("%s is null for events without a time of their own; write coalesce(time, stamp), which events has as the column %s",
				from.name, timeOrStamp)
		}
	}
}

// checkMixedKinds judges a number or a time that meets a text of another kind.
func (vc *valueChecker) checkMixedKinds(c flow.Comparison, a, text example) {
	if text.kind == numberKind || text.from.constant && (text.kind == emptyKind || c.Relation >= flow.Sorted && text.kind == wordKind) {
		return // the statement's own placeholder
	}
	ordered := c.Relation == flow.Less || c.Relation == flow.Sorted
	searched := c.Relation == flow.Equal && a.from.constant != text.from.constant
	switch a.kind {
	case numberKind:
		switch {
		case searched && expectsBothKinds(a, text), text.kind != numeralKind && isName(c.Relation, a, text):
		case !ordered && !searched && text.kind != numeralKind:
		case text.from.constant && (text.kind != numeralKind || a.from.has(numeralKind) || ordered && a.from.has(wordKind, emptyKind)):
			vc.refuse("%v is compared with %v, and a number is less than every text; numbers, true and false have no quotes", a, text)
		case text.from.constant:
			vc.refuse("%v is compared with %v, and a number is less than every text; write %s without quotes", a, text, text.text())
		case text.kind == timeKind && a.from.constant && isPeriod(a.text()) && !text.from.has(numberKind, wordKind, emptyKind):
			vc.refuse("%v is compared with the year %v; write cast(substr(%s, 1, 4) as integer)", text, a, vc.expressionOf(text))
		default:
			vc.refuse("%v is compared with %v, and a text is greater than every number; %s", text, a, vc.advise(text, numeralKind))
		}
	case timeKind:
		misspelt := searched && text.from.constant && countDigits(text.text()) > 0
		if (ordered || misspelt) && !sortsAmong(a.form, text.text()) {
			vc.refuse("%v is not a time, and is compared with %v; %s", text, a, vc.advise(text, timeKind))
		}
	case numeralKind:
		if c.Relation == flow.Less && a.from.constant && text.kind == emptyKind {
			vc.refuse("%v is not a number, and is compared with %v; %s", text, a, vc.advise(text, numeralKind))
		}
	}
}

// expectsBothKinds reports whether a search for a constant allows for numbers and texts, as in: n in (7, '7'), or n != 'n/a'.
func expectsBothKinds(number, text example) bool {
	switch {
	case !text.from.constant:
		return text.kind == numeralKind && text.from.searched[number.text()]
	case text.kind == numeralKind:
		return number.from.searched[text.number()]
	}
	return number.from.has(wordKind, timeKind)
}

// isName reports whether a word rightly differs from the numbers of its source, as the title Avatar differs from 300.
func isName(relation flow.Relation, number, word example) bool {
	from := varying(number, word).from
	fits := relation == flow.Equal && !word.from.constant || from.words == maxWords && !number.from.constant
	return fits && from.has(numberKind) && word.kind != timeKind && !amount().MatchString(word.text())
}

// checkTextOrder judges two values of one kind.
func (vc *valueChecker) checkTextOrder(c flow.Comparison, a, b example) {
	asText := c.Collation == "" || c.Collation == "nocase" || c.Collation == "rtrim"
	if c.Collation == timeOrTextCollation {
		utc := zone{time.UTC}
		asText = !formOf(utc.asOwnTime(a.text())).isOwnTime() || !formOf(utc.asOwnTime(b.text())).isOwnTime()
	}
	switch {
	case !asText, a.isCode(), b.isCode():
	case a.kind == numeralKind && vc.db.zone.mayDiffer(c.Relation, a, b):
		vc.refuse("numbers such as %v are compared as text, in which 9 is greater than 10, and 1.0 is not 1; %s", varying(a, b), vc.advise(varying(a, b), numeralKind))
	case a.kind == timeKind && vc.db.zone.mayDiffer(c.Relation, a, b):
		var zone string
		if vc.db.cfg.Zone == nil && (a.zone == "") != (b.zone == "") {
			zone = ", and add --zone unless the time without an offset is in UTC"
		}
		vc.refuse("%v is compared as text with a time of another form, %v; write datetime(%s, 'subsec') and datetime(%s, 'subsec')%s",
			a, b, vc.expressionOf(a), vc.expressionOf(b), zone)
	}
}

// checkAmountOrder judges texts such as $9.50 and 1,200. They sort rightly only if their digits stand at the same places.
func (vc *valueChecker) checkAmountOrder(c flow.Comparison, a, b example) {
	ordered := (c.Relation == flow.Less || c.Relation == flow.Sorted) && c.Collation != "decimal"
	if ordered && a.isAmount() && (b.kind == numeralKind || b.isAmount()) && a.layout() != b.layout() {
		vc.refuse("amounts such as %v are compared as text, in which 9 is greater than 10; %s", varying(a, b), vc.advise(varying(a, b), numeralKind))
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

func (vc *valueChecker) checkArithmetic(call *flow.Origin) {
	for i, arg := range call.Args {
		for _, e := range vc.sources.examplesOf(arg) {
			switch {
			case i == 1 && strings.HasPrefix(call.Name, "percentile"):
				if call.Name == "percentile" && 0 < e.number() && e.number() < 1 {
					vc.refuse("percentile takes 0 to 100, and got %v; write percentile_cont, which takes 0 to 1", e)
				}
			case e.kind == timeKind:
				vc.refuse("%q needs numbers, and got the time %v; write unixepoch(%s) for seconds, or date(%[3]s, '-7 days')", call.Name, e, vc.expressionOf(e))
			case e.kind == wordKind, e.kind == emptyKind:
				vc.refuse("%q needs numbers, and got %v; %s", call.Name, e, vc.advise(e, numeralKind))
			}
		}
	}
}

func (vc *valueChecker) checkFixedFormat(call *flow.Origin) {
	if call.Name != "strftime" || len(call.Args) == 0 || !isConstant(call.Args[0]) {
		return
	}
	for _, format := range vc.sources.examplesOf(call.Args[0]) {
		if !strings.Contains(format.text(), "%") {
			vc.refuse("strftime returns its format %v unchanged; write a format such as '%%Y-%%m-%%d'", format)
		}
	}
}

func (vc *valueChecker) checkNullDates(call *flow.Origin) {
	var failed []example
	worked := false
	for _, args := range vc.sources.exampleCalls(call) {
		var result source
		vc.db.feed(&result, "select "+callText(call.Name, len(args)), args...)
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
	vc.refuse("%s(%s) gives null; write times as '2026-03-01 10:00', and modifiers as '-7 days', 'start of month' or 'unixepoch'",
		call.Name, strings.Join(shown, ", "))
}
