package filter

import (
	"bytes"
	"cmp"
	"slices"
	"time"
)

// doubt is a reason why a comparison may not give the result that its author means. Cursors and rows
// store these numbers.
type doubt uint8

const (
	noDoubt         doubt = iota
	otherType             // the two values have no common type
	numbersAsText         // two strings are numbers, and their bytes have another order
	onlyOneTime           // one of two strings is a time, so their bytes decide
	sameTime              // two unequal strings are the same time
	needsConversion       // the filter is strict
	sameNumber            // two unequal strings are the same decimal
	withinPeriod          // a time lies within the year, month or day that the condition names
	otherLayout           // a time is matched with a string in another format
	groupsAsText          // versions, times of day or local dates are ordered by their bytes
	_                     // retired
	otherSpelling         // an event lacks a path, and has a similar one
	_                     // retired
	_                     // retired
	noWildcard            // the value would match if * were a wildcard
	otherDay              // the result depends on whether a time's day is that of its own offset, or that of UTC
	doubtKinds
)

// compareTime evaluates a condition on the field time.
func (c *condition) compareTime(have time.Time, e evaluation) (bool, doubt) {
	if c.op == Exists {
		return !have.IsZero(), noDoubt
	}
	if have.IsZero() {
		if e.strict {
			return false, needsConversion
		}
		have = time.Unix(0, e.stamp)
	}
	holds := slices.ContainsFunc(c.times, func(want time.Time) bool { return c.op.Accepts(have.Compare(want)) })
	if !holds && slices.ContainsFunc(c.dates, func(date time.Time) bool { return c.missesRestOfDay(have, date) }) {
		return false, withinPeriod
	}
	return holds, noDoubt
}

// compareValues evaluates a condition on any other field.
func (c *condition) compareValues(have *found, e evaluation, cache *Cache) (bool, doubt) {
	switch {
	case c.op == Exists || len(have.values) == 0:
		return len(have.values) > 0, noDoubt
	case c.op.orders() && (have.kinds | c.kinds).has(kindText):
		return c.orderAny(cache.operandsOf(have), e)
	case c.holdsAsWritten(have, cache):
		return true, noDoubt
	case c.kinds != kindNull.set() && slices.ContainsFunc(have.values[:min(len(have.values), few)], c.isMistaken):
		return false, otherType
	case len(c.meanings) > 0 && (have.kinds | c.kinds).has(kindText):
		return false, c.sameMeaning(cache.operandsOf(have))
	}
	return false, noDoubt
}

func (c *condition) holdsAsWritten(have *found, cache *Cache) bool {
	switch {
	case c.op == Contains:
		cache.work += have.bytes
		return c.op.holdsForAny(have.values, c.values[0])
	case len(have.values) < len(c.values): // only Equal has several values
		return slices.ContainsFunc(have.values, func(v value) bool { return Equal.holdsForAny(neighbors(c.values, v), v) })
	}
	return slices.ContainsFunc(c.values, func(want value) bool { return c.op.holdsForAny(have.candidates(want), want) })
}

// sameMeaning returns a doubt if an unequal operand means the same as a value of the condition.
func (c *condition) sameMeaning(list []operand) doubt {
	for _, have := range list {
		i, found := slices.BinarySearchFunc(c.meanings, have, compareMeanings)
		switch {
		case !found:
		case have.kind != c.meanings[i].kind:
			return otherType
		case have.meant.kind == kindTime:
			return sameTime
		case bytes.ContainsRune(have.text, '.') || bytes.ContainsRune(c.meanings[i].text, '.'): // "007" and "7" are two names
			return sameNumber
		}
	}
	return noDoubt
}

func (c *condition) orderAny(list []operand, e evaluation) (holdsForAny bool, first doubt) {
	want := &c.bound
	if c.beforeStamp {
		want = &operand{want.value, timeValue(time.Unix(0, e.stamp).Add(-c.age))}
	}
	for i := range list {
		holds, d := c.order(&list[i], want, e.strict)
		if holds && d == noDoubt {
			return true, noDoubt
		}
		holdsForAny = holdsForAny || holds
		first = cmp.Or(first, d)
	}
	return holdsForAny, first
}

func (c *condition) order(have, want *operand, strict bool) (bool, doubt) {
	sameType := have.kind == want.kind
	if !strict && have.meant.kind == want.meant.kind && (!sameType || want.meant.kind != kindNumber) {
		return c.op.Accepts(compare(have.meant, want.meant)), noDoubt
	}
	asWritten := sameType && c.op.Accepts(compare(have.value, want.value))
	if have.meant.kind != want.meant.kind {
		switch {
		case !sameType && c.isMistaken(have.value):
			return false, otherType
		case !asWritten && !bytes.ContainsAny(have.text, digits): // a word such as "n/a" is rightly left out
		case sameType && (want.meant.kind == kindTime || have.meant.kind == kindTime && !sortsAmongTimes(want.text)):
			return asWritten, onlyOneTime
		}
		return asWritten, noDoubt
	}
	switch {
	case sameType && asWritten == c.op.Accepts(compare(have.meant, want.meant)):
		return asWritten, noDoubt
	case sameType && want.meant.kind == kindNumber:
		return asWritten, numbersAsText
	}
	return asWritten, needsConversion
}

// sortsAmongTimes recognizes the bounds "", "2026" and "2026-03", whose bytes have the order of times.
func sortsAmongTimes(b []byte) bool {
	date := []byte("2000-01-01")
	copy(date, b)
	_, isDate := readTime(date)
	return isDate && (len(b) == 0 || len(b) == len("2026") || len(b) == len("2026-03"))
}
