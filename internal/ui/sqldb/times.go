package sqldb

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/edri-io/edri/event"
)

// timeLayout is the form of SQLite's datetime, in UTC, with all digits of the fraction. Such texts sort as their
// times do. So they also work in the caller's own tables, which lack timeCollation.
const timeLayout = "2006-01-02 15:04:05.999999999"

// timeCollation compares the time columns of the cluster's tables.
const timeCollation = "edri_time"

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
	const day = len(time.DateOnly)
	if len(text) > day && text[day] == ' ' { // RFC 3339 is by far the fastest layout to parse
		if t, err := time.Parse(time.RFC3339, text[:day]+"T"+text[day+1:]+"Z"); err == nil {
			return t, nil
		}
	}
	delete(s.zonedTimes, text)
	if t, err := time.Parse(time.RFC3339, text); err == nil {
		return t, nil
	}
	t, err := event.ParseTime(text)
	if err != nil {
		return t, s.mistake(text, fmt.Sprintf("a time column is compared with %.60q, which is not a time", text),
			"write '2026-03-01', '2026-03-01T10:00:00+01:00' or datetime('now', '-1 day')")
	}
	return t, nil
}

// zonedTimes returns the RFC 3339 texts that the statement compares with anything but a value of JSON.
func (ts tokens) zonedTimes() map[string]bool {
	found := map[string]bool{}
	for i, t := range ts {
		if !t.isText() || !ts.get(i-1).compares() || ts.get(i-3).is("->>") {
			continue
		}
		text := t.unquoted()
		at, err := event.ParseTime(text)
		if err == nil && !bytes.HasPrefix(at.UTC().AppendFormat(nil, timeLayout), []byte(text)) {
			found[text] = true
		}
	}
	return found
}

// warnOfTimes covers the comparisons without timeCollation, such as with max(time) or with a copy of a time.
func (s *statement) warnOfTimes() {
	for _, text := range slices.Sorted(maps.Keys(s.zonedTimes)) {
		s.warn("'%[1]s' may be compared as text, and times have the form '2026-03-01 10:00:00' here; write datetime('%[1]s')", text)
	}
}
