package table

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// timePattern has the groups: three parts of a date with the first mark between them, then hour,
// minute, second, fraction, AM or PM, and offset.
var timePattern = regexp.MustCompile(`^(?:(?:Mon|Tue|Wed|Thu|Fri|Sat|Sun)[a-z]*,? )?` +
	`(\d{1,4}|[A-Za-z]{3,9})([-/ ]|\. ?)(\d\d?|[A-Za-z]{3,9})(?:[-/ ]|[.,] ?)(\d{1,4})` +
	`(?:(?:[Tt]|,? +)(\d\d?):(\d\d)(?::(\d\d)(?:[.,](\d{1,9}))?)?(?:[ \x{202f}]?([AaPp])[Mm])?` +
	` ?([Zz]|UTC|GMT|[-+](?:[01]\d|2[0-3])(?::?[0-5]\d)?)?)?$`)

var unixUnits = map[string]time.Duration{"s": time.Second, "ms": time.Millisecond, "us": time.Microsecond, "ns": time.Nanosecond}

// moment is a date or a time, as a cell spells it.
type moment struct {
	date  [3]string      // in the cell's order
	clock time.Duration  // since midnight
	timed bool           // the cell has a time of day
	zone  *time.Location // nil: the cell has no offset
}

func parseMoment(cell string) (m moment, ok bool) {
	g := timePattern.FindStringSubmatch(cell)
	if g == nil {
		return m, false
	}
	m = moment{date: [3]string{g[1], g[3], g[4]}, timed: g[5] != "", zone: offsetZone(g[10])}
	// 1.2.10 is a version, and 10 11 12 is a list.
	if isDigits(g[1]+g[3]) && (g[2] == " " || g[2] == "." && !m.timed && len(g[4]) < 4 && len(g[3]+g[4]) < 4) {
		return m, false
	}
	hour, minute, second := integer(g[5]), integer(g[6]), integer(g[7])
	ok = hour < 24 && minute < 60 && second < 60 && (g[9] == "" || hour <= 12)
	switch g[9] {
	case "A", "a":
		hour %= 12
	case "P", "p":
		hour = hour%12 + 12
	}
	m.clock = time.Duration(hour*3600+minute*60+second)*time.Second + billionths(g[8])
	return m, ok
}

func offsetZone(text string) *time.Location {
	if text == "" {
		return nil
	}
	if text[0] != '+' && text[0] != '-' {
		return time.UTC
	}
	minutes := text[:1] + strings.TrimPrefix(text[3:], ":")
	return time.FixedZone("", integer(text[:3])*3600+integer(minutes)*60)
}

func (m moment) hasShortYear() bool { return len(m.date[0]) < 4 && len(m.date[2]) < 4 }

// wall returns the cell's date and clock as if they were in UTC. order applies unless the cell shows its own.
func (m moment) wall(order string) (time.Time, bool) {
	switch {
	case !isDigits(m.date[0]):
		order = "mdy"
	case len(m.date[0]) == 4:
		order = "ymd"
	case !isDigits(m.date[1]) && (order == "mdy" || !m.hasShortYear()):
		order = "dmy"
	}
	part := func(letter byte) string { return m.date[strings.IndexByte(order, letter)] }
	year, month, day := integer(part('y')), monthOf(part('m')), integer(part('d'))
	if len(part('y')) == 2 {
		year = 1969 + (year+31)%100 // as POSIX reads it
	}
	date := time.Date(year, month, day, 0, 0, 0, 0, time.UTC)
	ok := len(part('y'))%2 == 0 && len(part('d')) <= 2 && year > 0 && date.Month() == month && date.Day() == day
	return date.Add(m.clock), ok
}

// instant places a wall time in the cell's own zone, or else in zone.
func (m moment) instant(wall time.Time, zone *time.Location) (time.Time, error) {
	zone = cmp.Or(m.zone, zone, time.UTC)
	var found []time.Time
	var latest time.Time
	for _, near := range []time.Duration{-24 * time.Hour, 24 * time.Hour} {
		_, offset := wall.Add(near).In(zone).Zone()
		t := wall.Add(-time.Duration(offset) * time.Second).In(zone)
		if _, actual := t.Zone(); actual == offset && (found == nil || !t.Equal(found[0])) {
			found = append(found, t)
		}
		if t.After(latest) {
			latest = t
		}
	}
	switch {
	case len(found) == 1:
		return found[0], nil
	case !m.timed: // the clocks change at this day's midnight
		return latest, nil
	}
	return wall, fmt.Errorf("clocks in %s skip or repeat this time: add its offset", zone)
}

// format returns the cell in the form of RFC 3339, without the parts that nobody has given.
func (m moment) format(wall time.Time, zone *time.Location) (string, error) {
	switch {
	case !m.timed:
		return wall.Format(time.DateOnly), nil
	case m.zone == nil && zone == nil:
		return wall.Format("2006-01-02T15:04:05.999999999"), nil
	}
	t, err := m.instant(wall, zone)
	return t.Format(time.RFC3339Nano), err
}

func parseUnix(cell string, unit time.Duration) (time.Time, error) {
	whole, fraction, _ := strings.Cut(strings.Replace(cell, ",", ".", 1), ".")
	n, err := strconv.ParseInt(whole, 10, 64)
	perSecond := int64(time.Second / unit)
	part := billionths(fraction) / time.Duration(perSecond)
	if strings.HasPrefix(whole, "-") {
		part = -part
	}
	t := time.Unix(n/perSecond, n%perSecond*int64(unit)).Add(part).UTC()
	if err != nil || !isDigits("0"+fraction) || t.Year() < 1 || t.Year() > 9999 {
		return t, errors.New("this is no Unix time in the given --time-unit")
	}
	return t, nil
}

// monthOf takes a number or an English name. It returns 0 for other words.
func monthOf(text string) time.Month {
	for month := time.January; month <= time.December && !isDigits(text); month++ {
		if name := month.String(); len(text) <= len(name) && strings.EqualFold(name[:len(text)], text) {
			return month
		}
	}
	return time.Month(integer(text))
}

func billionths(fraction string) time.Duration {
	return time.Duration(integer((fraction + "000000000")[:9]))
}

// integer returns 0 for an absent part.
func integer(digits string) int {
	n, _ := strconv.Atoi(cmp.Or(digits, "0"))
	return n
}
