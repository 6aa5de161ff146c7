package sqldb

import (
	"regexp"
	"strings"
	"sync"
	"time"
)

// zone is the time zone of a database's days and hours. A text without an offset shows this zone's clock, and so do the
// time columns. So a column, its copies and the results of datetime compare as texts, as they do in UTC.
//
// When summer time ends, the clock shows an hour twice. A text without an offset means the first pass, and a time of the
// second pass is written with its offset. So no moment is lost.
type zone struct{ *time.Location }

func (z zone) isUTC() bool { return z.Location == time.UTC }

func (z zone) offsetAt(t time.Time) time.Duration {
	_, seconds := t.In(z.Location).Zone()
	return time.Duration(seconds) * time.Second
}

// clockAt returns the zone's date and time of day at a moment, as if they were UTC.
func (z zone) clockAt(t time.Time) time.Time { return t.UTC().Add(z.offsetAt(t)) }

// momentOf undoes clockAt. A time that the clock skips gets the offset from before the change.
// time.Date would not promise either choice.
func (z zone) momentOf(clock time.Time) time.Time {
	const day = 24 * time.Hour
	before := z.offsetAt(clock.Add(-day))
	if z.offsetAt(clock.Add(-before)) != before {
		if after := z.offsetAt(clock.Add(day)); z.offsetAt(clock.Add(-after)) == after {
			return clock.Add(-after)
		}
	}
	return clock.Add(-before)
}

// suffixAt returns the offset of a moment in the second pass of an hour, and otherwise "".
func (z zone) suffixAt(t time.Time) string {
	if z.isUTC() || z.momentOf(z.clockAt(t)).Equal(t) {
		return ""
	}
	return t.In(z.Location).Format("-07:00")
}

// format returns the text of a time column.
func (z zone) format(t time.Time) string {
	return t.In(z.Location).Format(timeLayout) + z.suffixAt(t)
}

// writes reports whether an example has the form of a time column.
func (z zone) writes(e example) bool {
	return e.isOwnTime() || !z.isUTC() && e.kind == timeKind && hasOffset(e.text()) && z.asOwnTime(e.text()) == e.text()
}

func (z zone) parse(text string) (time.Time, error) {
	t, err := readTime(text)
	if err != nil || z.isUTC() || hasOffset(text) {
		return t, err
	}
	return z.momentOf(t), nil
}

// hasOffset reports whether a time ends with Z, or with an offset such as +01:00.
func hasOffset(text string) bool {
	text = strings.TrimSpace(text)
	start := len(text) - len("+01:00")
	if start < 0 {
		return false
	}
	last := text[len(text)-1]
	return last == 'Z' || last == 'z' || start > 0 && (text[start] == '+' || text[start] == '-') && text[start+3] == ':'
}

var quotedClock = sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(`"\d{4}-\d\d-\d\d([ Tt][\d:.]+)?"`) })

// checkFilterZone judges the argument of events('…') or runs('…'). The node evaluates it, and knows only UTC.
func (s *statement) checkFilterZone(filter string) {
	if s.db.zone.isUTC() || filter == "" {
		return
	}
	if clock := quotedClock().FindString(filter); clock != "" {
		s.refuse("the node reads %s in the filter as UTC, and not in the zone %s; add the offset, or compare the time in SQL", clock, s.db.zone)
	}
}
