package sqldb

import "testing"

func TestTheArmsOfACompoundSelectAreCompared(t *testing.T) {
	f := setup(t, Config{})
	f.appended = 14 // midnight and 01:00 of 2 March
	f.addPrices()
	const days = "with recursive c(d) as (select '2026-03-01' union all select date(d, '+1 day') from c where d < '2026-03-02') "
	f.want(days+"select d from c except select _time from events", "2026-03-01")
	f.want(days+"select 1, d as day from c except select 1, _time from events order by day desc", "1 2026-03-01")
	f.want(days+"select count(d) from (select d from c union select _time from events)", "3")
	f.want(days+"select * from c except select _time from events", "2026-03-01")
	f.wantRefusal("create table days as select '2026-03-02' d; select * from days except select _time from events", "another form")
	f.want("select date(_time) day from events except select _time from events")
	for _, script := range disguises("_time", "select x from t intersect select date(x) from t") {
		f.want(script, "2026-03-02 00:00:00")
	}
	for _, operator := range []string{"except", "intersect", "union"} {
		f.wantRefusal("select data->>'n' from events "+operator+" select id from events", "every number")
		f.wantRefusal("select id, type from events "+operator+" select data->>'n', type from events order by 2", "every number")
	}
	f.want("select data->>'n' from events union select 'all'", "9", "35", "all")
}

func TestEachTrapIsRefusedAndItsRemedyIsNot(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"price":19.99,"tags":["x"],"none":null,"opens":"9:30"}`)
	for _, c := range []struct{ trap, warning, remedy string }{
		{"time(_time) between '9:00' and '17:00'", "leading zeros", "time(_time) >= '09:00' and time(_time) < '17:00'"},
		{"time(_time) <= '10:00'", "same fields", "time(_time) <= '10:00:00'"},
		{"time(_time) = '10:00'", "same fields", "strftime('%H:%M', _time) = '10:00'"},
		{"time(_time) > '9am'", "same fields", "time(_time) >= '09'"},
		{"data->>'opens' < '10:00'", "leading zeros", "data->>'opens' = '9:30'"},
		{"strftime('%m', _time) in ('3', '4', '10')", "leading zeros", "strftime('%m', _time) in ('03', '04', '10')"},
		{"substr(_time, 6, 2) = '3'", "leading zeros", "substr(_time, 6, 2) = '03'"},
		{"strftime('%Y-%m', _time) = '2026-3'", "leading zeros", "strftime('%Y-%m', _time) = '2026-03'"},
		{"strftime('%Y-%m', _time) >= '2026-03-01'", "same fields", "strftime('%Y-%m', _time) >= '2026'"},
		{"date(_time) between '2026-01' and '2026-03'", "same fields", "date(_time) < '2026-04'"},
		{"1 < data->>'price' < 5", "0 or 1", "1 < abs(data->>'price') and -1 < 5"},
		{"data->>'tags' = 'x'", "JSON array", "data->>'tags' != '[]'"},
		{"'x' in (data->>'tags')", "JSON array", "'x' in (select value from json_each(data->>'tags'))"},
		{"length(data->>'tags')", "json_array_length", "json_array_length(data->>'tags')"},
	} {
		f.wantRefusal("select "+c.trap+" from events", c.warning)
		f.want("select "+c.remedy+" from events", "1")
	}
}

func TestRoundTakesTheNumberAsItIsPrinted(t *testing.T) {
	f := setup(t, Config{})
	f.want("select round(25.45, 1), round(2.675, 2), round(-2.675, 2), round('1.25', 1), round(-0.01, 1)", "25.5 2.68 -2.68 1.3 0")
	f.want("select round(25, -1), round(44085.5, -3), round(7, -999), round(0.1, 999)", "30 44000 0 0.1")
	f.want("select round(null, 1), round(1, null), round(1e999, 1)", "<nil> <nil> +Inf")
}
