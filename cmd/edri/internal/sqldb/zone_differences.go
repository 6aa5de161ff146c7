package sqldb

import (
	"slices"
	"time"
)

// Two times are as far apart as the time that has passed, and two dates are whole days apart. When the clocks change,
// no single Julian day gives both. So julianday counts on the clock, and a difference of two calls becomes one call:
//
//	julianday(b) - julianday(a, '+1 day')   becomes   edri_days(b, 'minus', a, '+1 day')

const (
	daysFunction = "edri_days"
	minusMarker  = "minus"
)

// joinDifferences returns the SQL with these calls. It leaves SQL alone that uses the text of a difference as a column's name.
func (s *statement) joinDifferences(sql string) string {
	if s.db.zone.isUTC() {
		return sql
	}
	if joined := withDaysFunction(sql); joined != sql {
		if _, err := s.db.bytecode(joined); err == nil {
			return joined
		}
	}
	return sql
}

func withDaysFunction(sql string) string {
	statements, _ := split(sql)
	ts := statements[0]
	isCall := func(i int) bool { return ts.get(i).is("julianday") && ts.get(i+1).is("(") }
	bindsTighter := func(t token) bool { return t.is("*", "/", "%", "|", "->", "->>", "~", "collate") }
	arguments := func(open, end int) string {
		if end == open+1 {
			return "'now'"
		}
		return sql[ts[open+1].at:ts[:end].end()]
	}
	for first := range ts {
		before := ts.get(first - 1)
		if before.is("+") { // it may be a sign
			before = ts.get(first - 2)
		}
		if !isCall(first) || before.is("-") || bindsTighter(before) {
			continue
		}
		minus := ts.closing(first+1) + 1
		if !ts.get(minus).is("-") || !isCall(minus+1) {
			continue
		}
		if end := ts.closing(minus + 2); !bindsTighter(ts.get(end + 1)) {
			call := daysFunction + "(" + arguments(first+1, minus-1) + ", '" + minusMarker + "', " + arguments(minus+2, end)
			return withDaysFunction(sql[:ts[first].at] + call + sql[ts[end].at:])
		}
	}
	return sql
}

// daysBetween is daysFunction.
func (c *calendar) daysBetween(args []any, now time.Time) any {
	i := slices.Index(args, any(minusMarker))
	if i < 1 {
		return nil
	}
	first, second := onOneClock(c.read(args[:i], now), c.read(args[i+1:], now))
	a, okA := c.call("julianday", first...).(float64)
	b, okB := c.call("julianday", second...).(float64)
	if !okA || !okB {
		return nil
	}
	return a - b
}

// onOneClock returns the arguments of two times, both at the offset of the second. If one is a day, each keeps its clock.
func onOneClock(a, b *reading) (first, second []any) {
	t, okA := a.moment()
	u, okB := b.moment()
	offset := b.zone.offsetAt(u)
	if a.isDay || b.isDay || !okA || !okB || a.zone.offsetAt(t) == offset {
		return a.args, b.args
	}
	return []any{t.Add(offset).Format(timeLayout)}, []any{u.Add(offset).Format(timeLayout)}
}
