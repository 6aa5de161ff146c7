package crontab

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	robfig "github.com/robfig/cron/v3"
)

// Star is the bit with which the library marks a field that is not restricted.
const Star = 1 << 63

// fewestFields is how many fields an expression without the second has.
const fewestFields = 5

var parser = robfig.NewParser(robfig.SecondOptional | robfig.Minute | robfig.Hour | robfig.Dom | robfig.Month | robfig.Dow | robfig.Descriptor)

// Parse reads an expression of 5 or 6 fields, or a descriptor such as @daily.
func Parse(text string) (*robfig.SpecSchedule, error) { return ParseStrictly(plain(text)) }

// ParseStrictly is Parse without the days of the week that only crontabs know, such as 7 for Sunday.
func ParseStrictly(text string) (spec *robfig.SpecSchedule, err error) {
	defer func() {
		if r := recover(); r != nil { // the library panics on some texts
			err = fmt.Errorf("is not understood: %v", r)
		}
	}()
	schedule, err := parser.Parse(text)
	if err != nil {
		return nil, err
	}
	spec, ok := schedule.(*robfig.SpecSchedule)
	if !ok {
		return nil, errors.New("is no cron expression")
	}
	return spec, nil
}

// plain writes an expression as the library knows it.
func plain(text string) string {
	fields := strings.Fields(text)
	if n := len(fields); n >= fewestFields {
		fields[n-1] = plainWeekdays(fields[n-1])
	}
	return strings.Join(fields, " ")
}

var weekdays = map[string]int{"sun": 0, "mon": 1, "tue": 2, "wed": 3, "thu": 4, "fri": 5, "sat": 6}

// weekday reads a day of the week, -1 for anything else.
func weekday(text string) int {
	if day, ok := weekdays[strings.ToLower(text)]; ok {
		return day
	}
	if day, err := strconv.Atoi(text); err == nil && day >= 0 && day <= 7 {
		return day
	}
	return -1
}

// plainWeekdays writes days of the week without 7, which is Sunday, and without ranges that
// end with Sunday, such as 5-7 and sat-sun. The rest stays, and with it errors.
func plainWeekdays(field string) string {
	items := strings.Split(field, ",")
	for i, item := range items {
		span, step, stepped := strings.Cut(item, "/")
		first, last, ranged := strings.Cut(span, "-")
		if !ranged {
			last = first
		}
		from, to := weekday(first), weekday(last)
		if to == 0 && from > 0 {
			to = 7
		}
		every := 1
		if stepped {
			every, _ = strconv.Atoi(step) // 0: it is no number
		}
		if to != 7 || from < 0 || every < 1 {
			continue
		}
		var days []string
		for day := from; day <= to; day += every {
			days = append(days, strconv.Itoa(day%7))
		}
		items[i] = strings.Join(days, ",")
	}
	return strings.Join(items, ",")
}
