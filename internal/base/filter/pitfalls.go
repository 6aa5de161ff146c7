package filter

import (
	"bytes"
	"cmp"
	"regexp"
	"slices"
	"sync"
	"time"
)

// This file finds valid comparisons that people often misread. It produces doubts, and never changes a result.

func mayBeMisspelt(v value) bool {
	return v.kind == kindText && (startsWithDigit(withoutV(v.text)) || bytes.HasSuffix(v.text, []byte("*")))
}

// isMistaken reports whether a value of another type is probably among those that the condition asks about. A word
// such as "n/a" is no number, so the documented result is right for it.
func (c *condition) isMistaken(have value) bool {
	switch {
	case have.kind == kindNull, c.kinds.has(have.kind):
		return false
	case have.kind == kindText && c.kinds.has(kindNumber):
		return bytes.ContainsAny(have.text, digits) && (c.op != Equal || c.maySpellNumber(have.text))
	case have.kind == kindNumber && c.kinds == kindText.set():
		return c.op.orders() || slices.ContainsFunc(c.values[:min(len(c.values), few)], func(want value) bool { return isDecimal(want.text) })
	}
	return have.kind != kindText || len(have.text) > 0
}

// maySpellNumber recognizes an amount such as "$7.50", and a code or date with the digits of a wanted
// number, such as "c-159". A title such as "12 Angry Men" is neither.
func (c *condition) maySpellNumber(text []byte) bool {
	if isDecimal(text) || amount().Match(text) {
		return true
	}
	return !prose().Match(text) && slices.ContainsFunc(c.written[:min(len(c.written), few)], func(want Token) bool {
		number := digitsOf([]byte(want.Text))
		return bytes.Equal(digitsOf(text), number) || bytes.HasPrefix(text, []byte(want.Text+"-"))
	})
}

var (
	amount = sync.OnceValue(func() *regexp.Regexp {
		return regexp.MustCompile(`^([A-Z]{3} )?[\p{Sc} +-]*\d[\d.,' ]*([\p{Sc}%]| [A-Z]{3})?$`)
	})
	prose = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`\pL{4} | \pL{4}| \pL+ `) })
)

// digitsOf leaves out leading zeros.
func digitsOf(text []byte) []byte {
	return bytes.TrimLeft(slices.DeleteFunc(bytes.Clone(text), func(b byte) bool { return b-'0' > 9 }), "0")
}

func startsWithDigit(b []byte) bool { return byteAt(b, 0)-'0' <= 9 }

func withoutV(version []byte) []byte { return bytes.TrimPrefix(version, []byte("v")) }

// compareField is compareValues with the doubts of this file.
func (c *condition) compareField(have *found, e evaluation, cache *Cache) (bool, doubt) {
	holds, d := c.compareValues(have, e, cache)
	if d == noDoubt && c.checksSpelling && have.kinds.has(kindText) && (!holds || c.op.orders()) {
		for _, o := range cache.operandsOf(have) {
			for _, want := range c.values[:min(len(c.values), few)] {
				if d == noDoubt && o.kind == kindText && want.kind == kindText {
					d = c.spellingDoubt(&o, want.text)
				}
			}
		}
	}
	return holds, d
}

// spellingDoubt judges two strings that are ordered, or that did not match.
func (c *condition) spellingDoubt(have *operand, want []byte) doubt {
	start, hasStar := bytes.CutSuffix(want, []byte("*"))
	switch {
	case hasStar && !c.op.orders() && bytes.HasPrefix(have.text, start):
		return noWildcard
	case have.meant.kind == kindTime && (startsWithDigit(want) || c.dateForms != nil && DateFormOf(string(want)).IsDate()):
		return c.timeDoubt(have, want)
	case c.op == Equal && (c.dateForms != nil || isYear(want) && bytes.Contains(have.text, want)):
		if form := DateFormOf(string(have.text)); form.IsDate() && !slices.Contains(c.dateForms, form) {
			return otherLayout
		}
		return noDoubt
	case !c.op.orders() || have.meant.kind == kindNumber && c.bound.meant.kind == kindNumber:
		return noDoubt
	case c.dateForms != nil || len(want) > 0 && sortsAmongTimes(want):
		form := DateFormOf(string(have.text))
		if form.SortsWrongly() || form.IsDate() && slices.ContainsFunc(c.dateForms, DateForm.SortsWrongly) {
			return groupsAsText
		}
	}
	order, ok := compareGroups(withoutV(have.text), withoutV(want))
	if ok && c.op.Accepts(order) != c.op.Accepts(bytes.Compare(have.text, want)) {
		return groupsAsText
	}
	return noDoubt
}

func (c *condition) timeDoubt(have *operand, want []byte) doubt {
	bound, isTime := readWrittenTime(want)
	switch {
	case c.op == Prefix:
		if !hasSameLayout(have.text, want) {
			return otherLayout
		}
	case isTime:
		at := time.Unix(have.meant.exponent, int64(have.meant.nanos)).UTC()
		isDate := len(want) == len(time.DateOnly)
		if isDate && c.missesRestOfDay(at, bound.clock) {
			return withinPeriod
		}
		if !bound.hasOffset && bound.clock.Equal(bound.clock.Truncate(24*time.Hour)) && c.dependsOnOwnDay(have.text, at, bound.clock, isDate) {
			return otherDay
		}
	case c.op == Equal && !sortsAmongTimes(want):
		return otherLayout
	case c.op != Less && c.op != MoreEqual && bytes.HasPrefix(have.text, want):
		return withinPeriod
	}
	return noDoubt
}

// missesRestOfDay reports whether = or <= with a date fails only because the date means midnight.
func (c *condition) missesRestOfDay(have, date time.Time) bool {
	return (c.op == Equal || c.op == LessEqual) && have.After(date) && have.Sub(date) < 24*time.Hour
}

// dependsOnOwnDay reports whether a time is on another day in UTC than its text shows, and the comparison would have
// another result for the day and the clock of the text.
func (c *condition) dependsOnOwnDay(text []byte, at, bound time.Time, boundIsDate bool) bool {
	if at.Sub(bound).Abs() > 48*time.Hour { // most times are spared a second reading
		return false
	}
	own, _ := readWrittenTime(text)
	switch {
	case own.clock.Day() == at.Day():
		return false
	case c.op == Equal: // it compares strings, and has failed
		return own.clock.Equal(bound) || boundIsDate && c.missesRestOfDay(own.clock, bound)
	}
	return c.op.Accepts(own.clock.Compare(bound)) != c.op.Accepts(at.Compare(bound))
}

// hasSameLayout reports whether a prefix differs from the start of a text only in the values of digits.
func hasSameLayout(text, prefix []byte) bool {
	for i := range min(len(text), len(prefix)) {
		if text[i] != prefix[i] && (!startsWithDigit(text[i:]) || !startsWithDigit(prefix[i:])) {
			return false
		}
	}
	return true
}

// compareGroups orders strings such as 9:00 or 10.2.1 by their groups of digits. It returns false for other strings.
func compareGroups(a, b []byte) (order int, ok bool) {
	const (
		separators = ".:/-"
		maxLength  = 32
	)
	for _, text := range [...][]byte{a, b} {
		if len(text) > maxLength || !startsWithDigit(text) || len(bytes.TrimLeft(text, digits+separators)) > 0 {
			return 0, false
		}
	}
	cut := func(text []byte) (number, rest []byte) {
		rest = bytes.TrimLeft(text, digits)
		return bytes.TrimLeft(text[:len(text)-len(rest)], "0"), bytes.TrimLeft(rest, separators)
	}
	for order == 0 && len(a) > 0 && len(b) > 0 {
		var x, y []byte
		x, a = cut(a)
		y, b = cut(b)
		order = cmp.Or(cmp.Compare(len(x), len(y)), bytes.Compare(x, y))
	}
	return cmp.Or(order, cmp.Compare(len(a), len(b))), true
}

func isYear(b []byte) bool { return len(b) == len("2026") && sortsAmongTimes(b) }
