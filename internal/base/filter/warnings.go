package filter

import (
	"fmt"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/plural"
)

// maxShown is how many characters of a path or a value stand in a warning.
const maxShown = 60

// Examples returns the encoded event at a position, with its stream and stamp. It returns nil if the event
// is deleted, or if the receiver of the warning may not read it.
type Examples func(event.Position) (encoded []byte, stream string, stamp int64)

// doubtTexts say what has happened to a field, and what to do about it.
var doubtTexts = [doubtKinds]struct{ what, advice string }{
	otherType:       {"could not be compared", `the condition has a value of another type, and only a plain string such as "1250.00" counts as a number; 'edri sql' can repair values with replace`},
	numbersAsText:   {"was compared as a string", `"9" is greater than "10"; to compare numbers in the data, leave out the quotation marks`},
	onlyOneTime:     {"was compared as a string", `only one side is a time such as "2026-12-18 10:00"; the other side needs that form too, and FIELD != "n/a" leaves a word out`},
	sameTime:        {"is the same time in another spelling", "= compares strings; to compare times, use >= and <="},
	sameNumber:      {"is the same number in another spelling", "= compares strings; to compare numbers, use >= and <= without quotation marks"},
	needsConversion: {"could not be compared", "this filter keeps its meaning from before feature level 6; to get the new meaning, change a subscription's where, such as by parentheses, or export to an empty destination"},

	withinPeriod: {"is later than the start of the given day, month or year", `a date means only its first moment; for a whole period, write a range such as FIELD >= "2026-03-01" and FIELD < "2026-04-01"`},
	otherLayout:  {"is a time in another format than the condition's string", `write a range with >= and <, and times such as "2026-12-18 10:00"`},
	groupsAsText: {"was compared as a string", `alphabetical order is wrong for versions, for dates that do not begin with the year, and for "9:00" instead of "09:00"; list the values with in, or use prefix`},
	noWildcard:   {"starts with the text before the *", "* is not a wildcard; use the operator prefix, without the *"},
	otherDay:     {"is on another day in UTC than at its own offset", `a time without an offset is in UTC; write your offset, as in "2026-03-01 00:00+01:00", or Z for UTC`},
}

// Warnings returns one line for each finding. withPaths includes the paths that no event had, which says
// little before a search has ended.
func (w *Where) Warnings(f *Findings, withPaths bool, examples Examples) (list []string) {
	if w == nil {
		return nil
	}
	for i, path := range w.fields {
		if withPaths && f.events > 0 && f.unseen&(1<<i) != 0 {
			list = append(list, fmt.Sprintf("where: no event has %s (%s searched); check its spelling and case",
				shown(path.name), plural.Count(f.events, "event")))
		}
	}
	for _, c := range f.usedCounts() {
		if doubtTexts[c.doubt].what != "" {
			list = append(list, w.warningOf(c, f.rough, examples))
		}
	}
	return list
}

// Refusal returns an *event.Error if the findings show that the filter misreads values. withPaths is as in Warnings.
// A strict filter is never refused, since it was stored before these checks.
func (w *Where) Refusal(f *Findings, withPaths bool, examples Examples) error {
	if w == nil || w.strict {
		return nil
	}
	for _, c := range f.usedCounts() {
		reason := ""
		switch {
		case doubtTexts[c.doubt].what != "":
			reason = w.warningOf(c, true, examples)
		case c.doubt == otherSpelling && withPaths && f.unseen&(1<<c.field) != 0:
			reason = w.misspellingOf(c, examples)
		}
		if reason != "" {
			return event.Errorf(event.CodeInvalid, "%s; if you mean the condition as it is, put it into unchecked(...)", reason)
		}
	}
	return nil
}

// misspellingOf returns "" if the example is not to be had.
func (w *Where) misspellingOf(c doubtCount, examples Examples) string {
	encoded, _, _ := examples(c.example)
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return ""
	}
	other := w.otherSpellingOf(c.field, &h)
	if other == nil {
		return ""
	}
	return fmt.Sprintf("where: no event has %s, but the event at position %d has a similar path; write %s",
		shown(w.fields[c.field].name), c.example, shown(other.String()))
}

func (w *Where) warningOf(c doubtCount, rough bool, examples Examples) string {
	name, texts := shown(w.fields[c.field].name), doubtTexts[c.doubt]
	count := plural.Count(c.events, "event")
	if rough {
		count = "at least " + count
	}
	place := "at position " + c.example.String()
	d, example := w.exampleOf(c, examples)
	if example != "" {
		place = shown(example) + " " + place
		if corrected := d.corrected(example); corrected != "" {
			texts.advice = "write " + corrected
		}
	}
	return fmt.Sprintf("where: %s %s in %s, such as %s; %s", name, texts.what, count, place, texts.advice)
}

// exampleOf evaluates a count's last event again, and returns the doubtful value; empty: it is not to be had.
func (w *Where) exampleOf(c doubtCount, examples Examples) (doubtful, string) {
	encoded, stream, stamp := examples(c.example)
	h, err := event.ScanHeader(encoded)
	if err != nil {
		return doubtful{}, ""
	}
	e := evaluation{stream: stream, stamp: stamp, strict: w.strict}
	cache := new(Cache)
	w.root.holds(&h, e, cache)
	for _, d := range cache.doubts {
		if d.condition.field.index == c.field && d.doubt == c.doubt {
			return d, d.valueIn(&h, e, cache)
		}
	}
	return doubtful{}, ""
}

func (d doubtful) valueIn(h *event.Header, e evaluation, cache *Cache) string {
	f := &d.condition.field
	switch f.kind {
	case fieldTime:
		if at := h.Time(); !at.IsZero() {
			return at.UTC().Format(time.RFC3339Nano)
		}
		return "the event without a time"
	case fieldAttribute, fieldStream:
		return strconv.Quote(string(cache.lookup(f, h, e.stream).values[0].text))
	}
	for _, text := range find(nil, h.Data, f.steps) {
		v := valueOf(text)
		cache.Reset()
		if _, why := d.condition.compareField(&found{values: []value{v}, kinds: v.kind.set()}, e, cache); why == d.doubt {
			return string(text)
		}
	}
	return ""
}

// shown makes a text short, and fit for one line of a log or a header.
func shown(text string) string {
	short := fmt.Sprintf("%.*s", maxShown, text)
	if len(short) < len(text) {
		short += "..."
	}
	return strings.Map(func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}, short)
}
