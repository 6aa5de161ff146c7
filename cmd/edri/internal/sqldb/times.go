package sqldb

import (
	"bytes"
	"cmp"
	"fmt"
	"strings"
	"time"

	"github.com/edri-io/edri/event"
)

// timeLayout is the form of SQLite's datetime, with all digits of the fraction. Such texts sort as their
// times do. So they also work in the caller's own tables, which lack timeCollation.
const timeLayout = "2006-01-02 15:04:05.999999999"

// timeCollation compares the time columns of the cluster's tables.
const timeCollation = "edri_time"

// timeOrTextCollation compares times elsewhere (times_collate.go). It accepts any text, because SQLite passes a
// written collation on to the expressions around it. EXPLAIN shows at most 18 characters of its name.
const timeOrTextCollation = "edri_time_or_text"

// compareTimes is timeCollation. It fails the statement if a text is not a time.
func (db *DB) compareTimes(a, b []byte) int {
	s := db.current
	first, errFirst := s.parseTime(string(a))
	second, errSecond := s.parseTime(string(b))
	if err := cmp.Or(errFirst, errSecond); err != nil {
		s.fail(err)
		return bytes.Compare(a, b)
	}
	return first.Compare(second)
}

// parseTime takes the empty text for the earliest time, as a read model without rows may give it.
func (s *statement) parseTime(text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}
	t, err := s.db.zone.parse(text)
	if err != nil {
		return t, s.mistake(text, fmt.Sprintf("a time column is compared with %.60q, which is not a time", text),
			"write '2026-03-01', '2026-03-01T10:00:00+01:00' or datetime('now', '-1 day')")
	}
	return t, nil
}

func readTime(text string) (time.Time, error) {
	const day = len(time.DateOnly)
	if len(text) > day && text[day] == ' ' { // RFC 3339 is by far the fastest layout to parse
		if t, err := time.Parse(time.RFC3339, text[:day]+"T"+text[day+1:]+"Z"); err == nil {
			return t, nil
		}
	}
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}
	return event.ParseTime(text)
}

// compareTimesOrTexts is timeOrTextCollation.
func (z zone) compareTimesOrTexts(a, b string) int {
	a, b = z.asOwnTime(a), z.asOwnTime(b)
	if hasOffset(a) || hasOffset(b) { // the clock shows this hour twice
		first, errFirst := z.parse(a)
		second, errSecond := z.parse(b)
		if errFirst == nil && errSecond == nil {
			return first.Compare(second)
		}
	}
	return strings.Compare(a, b)
}

// asOwnTime returns a time as a time column shows it, and any other text unchanged.
func (z zone) asOwnTime(text string) string {
	f := formOf(text)
	if f.isDate() {
		return text + " 00:00:00"
	}
	if f.kind != timeKind || f.isOwnTime() {
		return text
	}
	t, err := readTime(text)
	switch {
	case err != nil:
		return text
	case hasOffset(text):
		return z.format(t)
	}
	return t.Format(timeLayout)
}
