package cron

import (
	"strings"

	"github.com/edri-io/edri/event"
)

// Other schedulers write fields that the library reads as something else.

// withSecond is how many fields an expression has that begins with the second.
const withSecond = 6

// checkDialect refuses expressions that would fire at other times than their author means,
// since they are written for another scheduler or have a space too many. Stored specs are
// not held to it.
func checkDialect(field, text string) error {
	fields := strings.Fields(text)
	bad := func(why string) error { return event.Errorf(event.CodeInvalid, "%s %q: %s", field, text, why) }
	for _, f := range fields {
		switch {
		case strings.HasPrefix(f, ",") || strings.HasSuffix(f, ","):
			return bad("a space divides a list: write it without, such as 1,3")
		case strings.Contains(f, "*-") || strings.Contains(f, "?-"):
			return bad("a range has a number or a name at both ends")
		}
	}
	if len(fields) < withSecond {
		return nil
	}
	const hour, day, month, week = 2, 3, 4, 5
	switch last, _, _ := strings.Cut(fields[week], ","); {
	case strings.HasPrefix(last, "/") || len(fields) > withSecond && strings.Contains(strings.Join(fields[week:], " "), " /"):
		return bad("a crontab's user and command are no part of the expression: write the first five fields alone")
	case len(last) == 4 && strings.Trim(last, "0123456789") == "":
		return bad("six fields begin with the second, and none is a year: leave the year out")
	case len(fields) > withSecond:
		return nil
	case strings.Contains(fields[hour]+fields[month], "?"):
		return bad("six fields begin with the second, and none is a year: leave the year out")
	case fields[day] == "?" && hasNumber(fields[week]):
		return bad("Quartz counts days of the week from Sunday = 1, cron from Sunday = 0: write names, such as MON-FRI")
	}
	return nil
}

// hasNumber reports whether a list has a number, steps aside.
func hasNumber(list string) bool {
	for item := range strings.SplitSeq(list, ",") {
		if span, _, _ := strings.Cut(item, "/"); strings.ContainsAny(span, "0123456789") {
			return true
		}
	}
	return false
}
