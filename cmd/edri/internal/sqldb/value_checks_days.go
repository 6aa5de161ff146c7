package sqldb

import (
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/edri-io/edri/cmd/edri/internal/sqldb/flow"
)

// Without a zone, the date functions convert a time to UTC, where it may be on another day than at its own offset.
// This file refuses the statement if that changes a result.

// boundaries is a set of the periods that begin at one midnight.
type boundaries uint8

const (
	newDay boundaries = 1 << iota
	newSunday
	newMonday
	newMonth
	newYear
)

// fieldBoundaries has the fields of strftime that depend on the day or the hour, with the midnights that matter to them.
var fieldBoundaries = map[string]boundaries{
	"deFHIjklpPRTuw": newDay, "U": newSunday | newYear, "W": newMonday | newYear, "GgV": newMonday, "m": newMonth, "Y": newYear,
}

// momentFunctions keep the whole moment of their first argument.
var momentFunctions = []string{"datetime", "unixepoch", "julianday"}

// boundariesCrossed returns the midnight that a time with an offset such as +01:00 passes on its way to UTC, or 0.
func boundariesCrossed(date, clock, offset string) boundaries {
	const short = len("10:00")
	if len(offset) != 1+short || len(clock) < short {
		return 0
	}
	minutes := func(text string) int {
		hour, _ := strconv.Atoi(text[:2]) // a damaged time counts as 0
		minute, _ := strconv.Atoi(text[3:short])
		return hour*60 + minute
	}
	switch {
	case offset[0] == '+' && minutes(clock) < minutes(offset[1:]):
		return boundariesAt(date, 0)
	case offset[0] == '-' && minutes(clock)+minutes(offset[1:]) >= 24*60:
		return boundariesAt(date, 1)
	}
	return 0
}

// boundariesAt returns the periods that begin some days after a date.
func boundariesAt(date string, days int) boundaries {
	t, _ := time.Parse(time.DateOnly, date) // a damaged date counts as the start of a year
	t = t.AddDate(0, 0, days)
	b := newDay
	switch t.Weekday() {
	case time.Sunday:
		b |= newSunday
	case time.Monday:
		b |= newMonday
	}
	if t.Day() == 1 {
		b |= newMonth
	}
	if t.YearDay() == 1 {
		b |= newYear
	}
	return b
}

// checkOtherDays judges a call that cuts a time to a period. Others, such as datetime(x), keep the whole moment.
func (vc *valueChecker) checkOtherDays(call *flow.Origin) {
	var cuts boundaries
	if call.Name == "date" || call.Name == "time" {
		cuts = newDay
	}
	for _, in := range slices.Concat(call.Args...) {
		text, _ := in.Value.(string)
		switch modifier := strings.ToLower(text); {
		case modifier == "localtime", modifier == "utc", call.Name == "strftime" && isWholeMoment(text):
			return
		case strings.HasPrefix(modifier, "start of"), strings.HasPrefix(modifier, "weekday"):
			cuts |= newDay
		case call.Name == "strftime":
			cuts |= boundariesOfFormat(text)
		}
	}
	if cuts != 0 {
		vc.checkOtherDay(call, cuts, map[*flow.Origin]bool{})
	}
}

func boundariesOfFormat(format string) (b boundaries) {
	for _, field := range strings.Split(strings.ReplaceAll(format, "%%", ""), "%")[1:] {
		for letters, matter := range fieldBoundaries {
			if strings.IndexAny(field, letters) == 0 {
				b |= matter
			}
		}
	}
	return b
}

// isWholeMoment reports whether a format of strftime ends with seconds and the Z of UTC.
func isWholeMoment(format string) bool {
	return strings.HasSuffix(format, "%SZ") || strings.HasSuffix(format, "%fZ") || strings.HasSuffix(format, "%TZ")
}

// checkDayBounds judges a call such as datetime(x) where it is compared with the start of a day.
func (vc *valueChecker) checkDayBounds(times, bounds flow.Operand) {
	for _, in := range times {
		if slices.Contains(momentFunctions, in.Name) && vc.startsDay(bounds) {
			vc.checkOtherDay(in.Origin, newDay, map[*flow.Origin]bool{})
		}
	}
}

// startsDay reports whether an operand is a date, or a constant midnight without an offset. It looks into one of momentFunctions.
func (vc *valueChecker) startsDay(o flow.Operand) bool {
	if len(o) == 1 && slices.Contains(momentFunctions, o[0].Name) && len(o[0].Args) > 0 {
		o = o[0].Args[0]
	}
	return slices.ContainsFunc(vc.sources.examplesOf(o), func(e example) bool { return e.isDate() || e.from.constant && e.midnight && e.zone == "" })
}

// checkOtherDay looks for a value that a date function, or a date function inside it, moves across one of some boundaries.
func (vc *valueChecker) checkOtherDay(call *flow.Origin, cuts boundaries, seen map[*flow.Origin]bool) {
	if vc.db.cfg.Zone != nil || seen[call] {
		return
	}
	seen[call] = true
	cuts = cuts.beforeModifiers(call)
	for _, in := range slices.Concat(call.Args...) {
		if slices.Contains(dateFunctions, in.Name) {
			vc.checkOtherDay(in.Origin, cuts, seen)
		}
		for _, e := range vc.sources.sourceOf(in.Origin).examples {
			if e.crosses&cuts != 0 && !e.from.constant {
				vc.refuse("days and hours are in UTC, where %v is on another day; add --zone with your time zone, or --zone UTC", e)
			}
		}
	}
}

// beforeModifiers returns the boundaries that matter to a call's value, if b matter to its result.
func (b boundaries) beforeModifiers(call *flow.Origin) boundaries {
	first := 1
	if call.Name == "strftime" {
		first = 2
	}
	if len(call.Args) <= first {
		return b
	}
	if modifier := call.Args[first]; isConstant(modifier) {
		switch lowerText(modifier[0].Value) {
		case "start of month":
			return newMonth
		case "start of year":
			return newYear
		}
	}
	return newDay // a shift can make any midnight the start of a period
}
