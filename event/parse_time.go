package event

import (
	"math"
	"strconv"
	"strings"
	"time"
)

// The functions here read times and durations as people write them: in flags, settings,
// filters and parameters. Attributes of events are held to RFC 3339 instead, and state
// machines do not call these in apply, where the meaning of a text must never change.

// timeLayouts are the forms of a time with a T between day and clock. time.Parse accepts a
// fraction behind seconds, though no layout has one.
var timeLayouts = [...]string{
	time.DateOnly, "2006-01-02T15:04", "2006-01-02T15:04:05", "2006-01-02T15:04Z07:00", time.RFC3339,
}

// ParseTime reads RFC 3339, such as 2026-12-18T10:00:00+01:00, and shorter forms of it: 2026-12-18,
// which is the start of that day, and 2026-12-18 10:00. Without a zone it is UTC.
func ParseTime(text string) (time.Time, error) {
	if t, ok := readTime(text, time.UTC); ok {
		return t, nil
	}
	return time.Time{}, Errorf(CodeInvalid, "%s is not a time such as 2026-12-18, 2026-12-18 10:00 or 2026-12-18T10:00:00+01:00", quote(text))
}

func readTime(text string, zone *time.Location) (time.Time, bool) {
	const day = len(time.DateOnly)
	text = strings.ToUpper(text) // RFC 3339 takes t and z too
	if len(text) > day && text[day] == ' ' {
		text = text[:day] + "T" + text[day+1:]
	}
	for _, layout := range timeLayouts {
		if t, err := time.ParseInLocation(layout, text, zone); err == nil {
			return t, true
		}
	}
	return time.Time{}, false
}

// CheckUpperBound refuses a date without a time as the inclusive end of a range. It would leave out most of its day.
func CheckUpperBound(text string) error {
	if _, err := time.Parse(time.DateOnly, text); err != nil {
		return nil
	}
	return Errorf(CodeInvalid, "%s can mean two times; write %[1]sT23:59:59.999999999 to include that day, or %[1]sT00:00 for its first moment", text)
}

// ParsePast is like ParseTime, but also accepts a duration before now, such as 90m or 1d.
func ParsePast(text string, now time.Time) (time.Time, error) {
	return ParsePastIn(text, now, time.UTC)
}

// ParsePastIn is like ParsePast, but reads a time without an offset in the given zone.
func ParsePastIn(text string, now time.Time, zone *time.Location) (time.Time, error) {
	return parseRelative(text, now, zone, -1, "how long ago")
}

// ParseAhead is like ParseTime, but also accepts a duration after now, such as 90m or 1d.
func ParseAhead(text string, now time.Time) (time.Time, error) {
	return ParseAheadIn(text, now, time.UTC)
}

// ParseAheadIn is like ParseAhead, but reads a time without an offset in the given zone.
func ParseAheadIn(text string, now time.Time, zone *time.Location) (time.Time, error) {
	t, err := parseRelative(text, now, zone, 1, "how long from now")
	if asked, ok := readTime(text, time.UTC); err == nil && ok && asked.Hour() != t.Hour() {
		return t, Errorf(CodeInvalid, "%s does not exist in %s: clocks skip it", quote(text), zone)
	}
	return t, err
}

func parseRelative(text string, now time.Time, zone *time.Location, direction time.Duration, meaning string) (time.Time, error) {
	if t, ok := readTime(text, zone); ok {
		return t, nil
	}
	if d, ok := readDuration(text); ok && d >= 0 {
		return now.Add(direction * d), nil
	}
	return time.Time{}, Errorf(CodeInvalid, "%s is neither a time, such as 2026-12-18 or 2026-12-18T10:00:00Z, nor %s, such as 90m or 1d", quote(text), meaning)
}

// ParseDuration is like time.ParseDuration, but also accepts leading weeks and days: 90s, 1h30m,
// 1d, 2w, 1d12h. A day has 24 hours.
func ParseDuration(text string) (time.Duration, error) {
	if d, ok := readDuration(text); ok {
		return d, nil
	}
	return 0, Errorf(CodeInvalid, "%s is not a duration such as 250ms, 1h30m, 1d or 2w", quote(text))
}

func readDuration(text string) (time.Duration, bool) {
	if d, err := time.ParseDuration(text); err == nil {
		return d, true
	}
	total, rest := time.Duration(0), text
	for _, unit := range [...]struct {
		name  string
		hours time.Duration
	}{{"w", 7 * 24}, {"d", 24}} {
		number, after, found := strings.Cut(rest, unit.name)
		if !found {
			continue
		}
		n, err := time.ParseDuration(number + "h")
		if err != nil || strings.Trim(number, "0123456789.") != "" || n > (math.MaxInt64-total)/unit.hours {
			return 0, false
		}
		total, rest = total+n*unit.hours, after
	}
	if rest == "" {
		return total, text != ""
	}
	d, err := time.ParseDuration(rest)
	return total + d, err == nil && rest[0] != '-' && rest[0] != '+' && d <= math.MaxInt64-total
}

// FormatDays is FormatDuration for people: whole days are 7d, not 168h.
func FormatDays(d time.Duration) string {
	const day = 24 * time.Hour
	if d > 0 && d%day == 0 {
		return strconv.FormatInt(int64(d/day), 10) + "d"
	}
	return FormatDuration(d)
}

// FormatDuration is Duration.String without the zeros at its end: 1h, not 1h0m0s.
func FormatDuration(d time.Duration) string {
	s := d.String()
	if strings.HasSuffix(s, "m0s") {
		s = strings.TrimSuffix(s, "0s")
	}
	if strings.HasSuffix(s, "h0m") {
		s = strings.TrimSuffix(s, "0m")
	}
	return s
}
