package crontab

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	robfig "github.com/robfig/cron/v3"
)

// mostClockTimes is how many times of a day are listed one by one.
const mostClockTimes = 4

var clockFirst = regexp.MustCompile(`^at \d`)

// Words says when an expression fires, such as "at 07:00 on Monday to Friday". It returns an invalid expression as it is.
func Words(text string) string {
	spec, err := Parse(text)
	if err != nil {
		return text
	}
	times, days := timesOfDay(spec), daysOf(spec)
	if days == "" && clockFirst.MatchString(times) {
		times = "every day " + times
	}
	parts := []string{times, days}
	if months := fieldOf(spec.Month, 1, 12); !months.isFull() {
		parts = append(parts, "in "+months.list(func(n int) string { return time.Month(n).String() }))
	}
	return strings.Join(slices.DeleteFunc(parts, func(part string) bool { return part == "" }), " ")
}

func timesOfDay(spec *robfig.SpecSchedule) string {
	seconds, minutes, hours := fieldOf(spec.Second, 0, 59), fieldOf(spec.Minute, 0, 59), fieldOf(spec.Hour, 0, 23)
	if len(seconds.values)*len(minutes.values)*len(hours.values) <= mostClockTimes {
		return "at " + and(clockTimes(hours, minutes, seconds))
	}
	onTheMinute := slices.Equal(seconds.values, []int{0})
	if onTheMinute && len(minutes.values) == 1 {
		return hourly(hours, minutes.values[0])
	}
	times := minutes.repeats("minute")
	switch {
	case onTheMinute:
	case !minutes.isFull():
		times = seconds.repeats("second") + " of " + minutes.named("minute")
	case seconds.step() == 0:
		times = seconds.repeats("second") + " of every minute"
	default:
		times = seconds.repeats("second")
	}
	switch {
	case !hours.isFull() && hours.step() == 0:
		return times + " " + duringHours(hours)
	case !hours.isFull():
		return times + " of " + hours.named("hour")
	case !minutes.isFull() && (!onTheMinute || minutes.step() == 0):
		return times + " of every hour"
	}
	return times
}

func duringHours(hours field) string {
	var spans []string
	for _, span := range hours.ranges() {
		spans = append(spans, "from "+clock(span[0], 0, 0)+" to "+clock(span[1], 59, 0))
	}
	return and(spans)
}

func clockTimes(hours, minutes, seconds field) (times []string) {
	for _, hour := range hours.values {
		for _, minute := range minutes.values {
			for _, second := range seconds.values {
				times = append(times, clock(hour, minute, second))
			}
		}
	}
	return times
}

func clock(hour, minute, second int) string {
	if second == 0 {
		return fmt.Sprintf("%02d:%02d", hour, minute)
	}
	return fmt.Sprintf("%02d:%02d:%02d", hour, minute, second)
}

// hourly describes one time in each of several hours.
func hourly(hours field, minute int) string {
	at := func(hour int) string { return clock(hour, minute, 0) }
	first, last := hours.values[0], hours.values[len(hours.values)-1]
	switch {
	case hours.step() != 0 && minute == 0:
		return hours.repeats("hour")
	case hours.step() != 0:
		return fmt.Sprintf("%s at minute %d", hours.repeats("hour"), minute)
	case last-first+1 == len(hours.values):
		return "every hour from " + at(first) + " to " + at(last)
	}
	return "at " + and(clockTimes(hours, field{values: []int{minute}}, field{values: []int{0}}))
}

// daysOf returns "" for every day. If both fields of days are restricted, an expression fires on the days of either.
func daysOf(spec *robfig.SpecSchedule) string {
	dates, week := fieldOf(spec.Dom, 1, 31), fieldOf(spec.Dow, 0, 6)
	either := (spec.Dom|spec.Dow)&Star == 0
	if either && (dates.isFull() || week.isFull()) {
		return ""
	}
	var days []string
	if !dates.isFull() {
		days = append(days, "on "+dates.named("day")+" of the month")
	}
	if !week.isFull() {
		if len(week.values) > 0 && week.values[0] == 0 { // Sunday comes last
			week.values = append(week.values[1:], 7)
		}
		days = append(days, "on "+week.list(func(n int) string { return time.Weekday(n % 7).String() }))
	}
	return strings.Join(days, " and also ")
}

// field has the values of one field of an expression, in ascending order.
type field struct {
	values   []int
	possible int // the number of values that the field can have
}

func fieldOf(bits uint64, least, most int) field {
	f := field{possible: most - least + 1}
	for n := least; n <= most; n++ {
		if bits>>n&1 == 1 {
			f.values = append(f.values, n)
		}
	}
	return f
}

func (f field) isFull() bool { return len(f.values) == f.possible }

// step returns the distance of values that begin at 0 and repeat evenly, also across the field's end. Otherwise it returns 0.
func (f field) step() int {
	if len(f.values) < 2 || f.possible%len(f.values) != 0 {
		return 0
	}
	step := f.possible / len(f.values)
	for i, n := range f.values {
		if n != i*step {
			return 0
		}
	}
	return step
}

// repeats returns a phrase such as "every 5 minutes" or "at minutes 5 and 35".
func (f field) repeats(unit string) string {
	switch step := f.step(); step {
	case 0:
		return "at " + f.named(unit)
	case 1:
		return "every " + unit
	default:
		return fmt.Sprintf("every %d %ss", step, unit)
	}
}

// named returns a phrase such as "days 1 and 15".
func (f field) named(unit string) string {
	if len(f.values) > 1 {
		unit += "s"
	}
	return unit + " " + f.list(strconv.Itoa)
}

// list names the values. Three or more that follow each other become a range.
func (f field) list(name func(int) string) string {
	var items []string
	for _, span := range f.ranges() {
		if first, last := span[0], span[1]; last-first > 1 {
			items = append(items, name(first)+" to "+name(last))
		} else if last > first {
			items = append(items, name(first), name(last))
		} else {
			items = append(items, name(first))
		}
	}
	return and(items)
}

// ranges returns the first and the last of each run of values without a gap.
func (f field) ranges() (list [][2]int) {
	for _, n := range f.values {
		if last := len(list) - 1; last >= 0 && list[last][1] == n-1 {
			list[last][1] = n
		} else {
			list = append(list, [2]int{n, n})
		}
	}
	return list
}

func and(items []string) string {
	last := len(items) - 1
	if last < 1 {
		return strings.Join(items, "")
	}
	return strings.Join(items[:last], ", ") + " and " + items[last]
}
