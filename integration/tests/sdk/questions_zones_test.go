package sdk_test

import (
	"fmt"
	"time"
)

// inZone asks about days and hours with --zone. Each such question follows the manual.
func (a analyst) inZone() drawnQuestion {
	zone := a.pick("Europe/Berlin", "Europe/Berlin", "America/New_York", "Asia/Kolkata", "Australia/Lord_Howe", "UTC")
	clockOf := func(moment string) string { return "timezone('" + zone + "', timezone('UTC', " + moment + "))" }
	x, moment := "data->>'due'", "due"
	if a.hasTimes() && a.IntN(2) == 0 {
		x, moment = "_time", "placed"
	}
	clock := clockOf(moment)
	day := oneOf(a.Rand, a.orders...).Due.Format("'" + time.DateOnly + "'")
	values := [][2]string{
		{"unixepoch(" + x + ")", "floor(epoch(" + moment + "))"},
		{"strftime('%F %H:%M', " + x + ", '+90 minutes')", "strftime(" + clockOf(moment+" + interval 90 minute") + ", '%Y-%m-%d %H:%M')"},
		{"datetime(" + x + ") >= " + day, "(" + clock + " >= " + day + ")::int"},
		{"unixepoch(" + x + ") - unixepoch(" + x + ", 'start of day')",
			"floor(epoch(" + moment + ")) - epoch(timezone('" + zone + "', date_trunc('day', " + clock + ")::timestamp))"},
	}
	if x == "_time" {
		values = append(values, [2]string{"_time >= " + day, "(" + clock + " >= " + day + ")::int"})
	}
	if a.IntN(4) == 0 { // a time without an offset is never shifted
		x, clock, values = "data->>'slot'", "slot", nil
	}
	values = append(values, [][2]string{
		{"date(" + x + ")", clock + "::date"},
		{"time(" + x + ")", "strftime(" + clock + ", '%H:%M:%S')"},
		{"strftime('%Y-%m %w %H', " + x + ")", "strftime(" + clock + ", '%Y-%m %w %H')"},
		{"date(" + x + ", 'start of month')", "date_trunc('month', " + clock + ")::date"},
		{"strftime('%F %H:%M', " + x + ", '+1 day')", "strftime(" + clock + " + interval 1 day, '%Y-%m-%d %H:%M')"},
		{"floor(julianday(" + x + ") - julianday(" + day + "))", clock + "::date - date " + day},
	}...)
	value := oneOf(a.Rand, values...)
	const question = "select %s, count(*), sum(%s) from %s group by 1 order by 1"
	return drawnQuestion{
		[]string{"sql", "-o", "csv", "--zone", zone, fmt.Sprintf(question, value[0], "data->>'n'", "events"+a.scope())},
		fmt.Sprintf(question, value[1], "n", "orders"+a.duckScope()), true,
	}
}

// ownDay means the day that each value shows at its own offset, and names no zone.
func (a analyst) ownDay() drawnQuestion {
	day := oneOf(a.Rand, a.orders...).Due.Format(time.DateOnly)
	duck := "select count(*) from orders" + a.duckScope() + " and due_day >= date '" + day + "'"
	from := oneOf(a.Rand,
		"events"+a.scope()+" and date(data->>'due') >= '"+day+"'",
		"events"+a.scope()+" and datetime(data->>'due') >= '"+day+"'",
		`events('data.due >= "`+day+`"')`+a.scope())
	return drawnQuestion{[]string{"sql", "-o", "csv", "select count(*) from " + from}, duck, false}
}
