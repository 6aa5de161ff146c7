package cron

import (
	"strings"
	"time"

	robfig "github.com/robfig/cron/v3"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/crontab"
)

const (
	// maxExpressionBytes bounds the parser's input.
	maxExpressionBytes = 255
	// robfig looks five years ahead. 29 February is up to eight years away (over 2100),
	// no date that exists is further.
	searchYears = 5
	searches    = 3
)

// expression is a cron expression. It knows of no zone: a wall is a time as clocks on
// the wall show it, kept in a time.Time as if it were UTC.
type expression struct {
	spec *robfig.SpecSchedule
	// everyHour: the hours are not restricted, so that it fires in each real hour.
	everyHour bool
}

// parseExpression reads an expression of 5 or 6 fields or a descriptor such as @daily.
// field is its name in errors, which are *event.Error.
func parseExpression(field, text string) (*expression, error) {
	if err := checkExpression(field, text); err != nil {
		return nil, err
	}
	spec, err := crontab.Parse(text)
	if err != nil {
		if problem, _, found := strings.Cut(err.Error(), ": strconv.Atoi"); found {
			return nil, event.Errorf(event.CodeInvalid, "%s %q: %s; L, W and # are not supported", field, text, problem)
		}
		return nil, event.Errorf(event.CodeInvalid, "%s %q: %v", field, text, err)
	}
	spec.Location = time.UTC
	x := &expression{spec: spec, everyHour: covers(spec.Hour, allDay.Hour)}
	if name := x.emptyField(); name != "" {
		return nil, event.Errorf(event.CodeInvalid, "%s %q: its %s is empty", field, text, name)
	}
	if x.next(time.Date(2000, 1, 1, 0, 0, 0, 0, time.UTC)).IsZero() {
		return nil, event.Errorf(event.CodeInvalid, "%s %q: its dates do not exist", field, text)
	}
	return x, nil
}

// checkExpression refuses texts that robfig's parser must not see or would take for more
// than fields and descriptors.
func checkExpression(field, text string) error {
	switch {
	case text == "":
		return event.Errorf(event.CodeInvalid, "%s: is missing", field)
	case len(text) > maxExpressionBytes:
		return event.TooLarge(field+" in bytes", int64(len(text)), maxExpressionBytes)
	case strings.Contains(text, "TZ="):
		return event.Errorf(event.CodeInvalid, "%s %q: a zone does not belong into the expression: use the field zone", field, text)
	case strings.HasPrefix(text, "@every"):
		return event.Errorf(event.CodeInvalid, "%s %q: use the field every", field, text)
	}
	return event.CheckName(field, strings.ReplaceAll(text, "\t", " "))
}

// emptyField names a field that has no value: robfig would try every second of five
// years to find one.
func (x *expression) emptyField() string {
	for _, f := range []struct {
		name string
		bits uint64
	}{
		{"second", x.spec.Second}, {"minute", x.spec.Minute}, {"hour", x.spec.Hour},
		{"day of month", x.spec.Dom}, {"month", x.spec.Month}, {"day of week", x.spec.Dow},
	} {
		if f.bits&^crontab.Star == 0 {
			return f.name
		}
	}
	return ""
}

// covers reports whether a field has all values of another.
func covers(field, other uint64) bool { return other&^field&^crontab.Star == 0 }

// allDay has all times of a day.
var allDay = robfig.SpecSchedule{Second: 1<<60 - 1, Minute: 1<<60 - 1, Hour: 1<<24 - 1}

// next returns the first wall after another that matches, zero if there is none.
func (x *expression) next(wall time.Time) time.Time {
	for range searches {
		if found := x.spec.Next(wall); !found.IsZero() {
			return found
		}
		// It gave up at the end of this year.
		wall = time.Date(wall.Year()+searchYears, 12, 31, 23, 59, 58, 0, time.UTC)
	}
	return time.Time{}
}

// matches reports whether a wall, in whole seconds, is one of the expression.
func (x *expression) matches(wall time.Time) bool {
	s := x.spec
	day := s.Dom>>wall.Day()&1 == 1
	week := s.Dow>>int(wall.Weekday())&1 == 1
	matches := day || week
	if s.Dom&crontab.Star != 0 || s.Dow&crontab.Star != 0 {
		matches = day && week
	}
	return matches && s.Month>>int(wall.Month())&1 == 1 && s.Hour>>wall.Hour()&1 == 1 &&
		s.Minute>>wall.Minute()&1 == 1 && s.Second>>wall.Second()&1 == 1
}
