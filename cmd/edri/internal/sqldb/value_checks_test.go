package sqldb

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

func (f *fixture) addPrices() {
	costs := []string{"7.50", "7.00"}
	for i, data := range []string{
		`"n":9,"f":7,"price":"9.4","code":"9","zip":"00501","mixed":7,"at":"2026-03-01T12:00:00+05:00","utc":"2026-03-01T09:00:00.000Z","due":""`,
		`"n":35,"f":1.5,"price":"35.6","code":"10","zip":"10115","mixed":"7","at":"2026-03-01T09:00:00Z","utc":"2026-03-02T09:00:00.500Z","due":"2026-03-01"`,
	} {
		f.add("a", "t", `{"word":"03/01/2026","list":["9","10"],"cost":"`+costs[i]+`",`+data+"}")
	}
}

// disguises returns scripts that ask a question of a table t, whose column x has the values of an expression.
func disguises(expression, question string) []string {
	rows := "select position p, " + expression + " x from events"
	const fresh = "drop view if exists v; drop table if exists c; "
	const stored = "; with t as not materialized (select * from c) "
	return []string{
		"with t as not materialized (" + rows + ") " + question,
		"with t as materialized (" + rows + ") " + question,
		"with t as (" + rows + " where position = 1 union all " + rows + " where position > 1 limit 9) " + question,
		"with t as (select p, case when p > 0 then x end x from (" + rows + ") group by p) " + question,
		fresh + "create view v as " + rows + "; with t as (select * from v) " + question,
		fresh + "create table c as " + rows + stored + question,
		fresh + "create temp table c as " + rows + "; create index i on c(x)" + stored + question,
		fresh + "create table c(x, p primary key) without rowid; insert into c(p, x) " + rows + stored + question,
	}
}

func TestNoAliasViewOrCopyHidesADoubtfulValue(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.addPrices()
	for _, c := range []struct{ question, doubtful, plain, warning string }{
		{"select p from t where x > 30", "data->>'price'", "cast(data->>'price' as numeric)", "greater than every number"},
		{"select p from t where 30 < x", "json_extract(data, '$.price')", "data->>'n'", "greater than every number"},
		{"select p from t where x in (9, 10, 11)", "data->>'code'", "data->>'n'", "greater than every number"},
		{"select p from t where x = 2026", "strftime('%Y', time)", "1 * strftime('%Y', time)", "greater than every number"},
		{"select p from t where x > (select avg(x) from t)", "data->>'price'", "data->>'f'", "greater than every number"},
		{"select p from t where x = '9'", "data->>'n'", "data->>'code'", "less than every text"},
		{"select p from t where x > '10000'", "data->>'price'", "data->>'zip'", "compared as text"},
		{"select max(x) from t", "data->>'price'", "data->>'zip'", "compared as text"},
		{"select max(x) from t", "data->'n'", "data->>'n'", "compared as text"},
		{"select max(x, 20) from t", "data->>'zip'", "data->>'n'", "greater than every number"},
		{"select min(x) from t", "data->>'at'", "data->>'utc'", "another form"},
		{"select x from t order by x", "trim(data->>'price')", "time", "compared as text"},
		{"select x from t order by x desc nulls first limit 1", "data->>'price'", "data->>'f'", "compared as text"},
		{"select x from t order by 1", "printf('%.2f', 3 * data->>'n')", "datetime(data->>'at')", "compared as text"},
		{"select x from t order by 1", "decimal_mul(data->'n', 3)", "strftime('%H', time)", "compared as text"},
		{"select x, count(*) from t group by x order by x", "data->>'code'", "date(time)", "compared as text"},
		{"select x, count(*) from t group by x order by 2", "data->>'mixed'", "data->>'code'", "greater than every number"},
		{"select count(distinct x) from t", "data->>'mixed'", "data->>'code'", "greater than every number"},
		{"select rank() over (order by x) from t", "data->>'price'", "data->>'n'", "compared as text"},
		{"select rank() over (partition by x order by p) from t", "data->>'mixed'", "data->>'code'", "greater than every number"},
		{"select max(x) over (rows 1 preceding) from t", "data->>'price'", "data->>'n'", "compared as text"},
		{"select 1 from t join events on x = data->>'n'", "data->>'code'", "data->>'f'", "greater than every number"},
		{"select p from t where x > '2026-03-01T08:00:00Z'", "data->>'at'", "data->>'utc'", "another form"},
		{"select p from t, events where time > x", "data->>'due'", "nullif(data->>'due', '')", "not a time"},
		{"select max(x) - min(x) from t", "time", "unixepoch(time)", "got the time"},
		{"select 0 - lag(x) over (order by p) from t", "data->>'utc'", "data->>'price'", "got the time"},
		{"select x - 7 from t", "current_date", "julianday()", "got the time"},
		{"select median(x) from t", "data->>'word'", "data->>'price'", "needs numbers"},
		{"select strftime('%Y', x) from t", "data->>'n'", "julianday(time)", "4714 BC"},
		{"select p from t where x > unixepoch('now')", "1700000000000", "1700000000", "milliseconds"},
		{"select p from t where x like '2026-03-01T%'", "time", "data->>'utc'", "cannot match"},
		{"select date(x) from t", "data->>'word'", "data->>'due'", "gives null"},
		{"select datetime('now', x) from t", "'-1 week'", "'-7 days'", "gives null"},
		{"select strftime('%F', 'now', x, 'start of day') from t", "-position || ' weeks'", "'weekday ' || (position % 7)", "gives null"},
		{"select date(x, '-' || abs(3) || ' days') from t", "1700000000000", "time", "gives null"},
		{"select group_concat(p order by x) from t", "data->>'code'", "data->>'n'", "compared as text"},
		{"select x from t union select x from t order by 1", "data->>'code'", "data->>'n'", "compared as text"},
		{"select p from t where x > '14.11.2023'", "date(time)", "type", "not a time"},
		{"select datetime(x, 'unixepoch') from t", "1700000000000", "data->>'n'", "gives null"},
		{"select p from t where x in ('9', 35)", "data->>'n'", "null", "less than every text"},
		{"select max(value) from t, json_each(x)", "data->>'list'", "'[9, 10]'", "compared as text"},
	} {
		for _, script := range disguises(c.doubtful, c.question) {
			f.wantRefusal(script, c.warning)
		}
		for _, script := range disguises(c.plain, c.question) {
			if err := f.run(script); err != nil || f.warnings != nil {
				t.Errorf("%s\ngot error %v, warnings %q", script, err, f.warnings)
			}
		}
	}
	f.wantRefusal("create table big as select iif(value = 4000, '1', value) x from generate_series(1, 5000); select max(x) from big", "every number")
	f.want("create table codes as select '0' || char(value) || '8' x from generate_series(65, 90); select max(x) from codes", "0Z8")
	f.want("select data->>'price' from events order by 1 collate decimal", "9.4", "35.6")
	f.want("select data->>'code' from events except select '9'", "10")
	f.want("select count(*) over (order by data->>'n' range 30 preceding) from events", "1", "2")
	f.want(`with recursive d(day) as (select date(min(time)) from events union all select date(day, '+1 day') from d where day < '2026-03-02')
		select day, count(id) from d left join events on date(time) = day group by day order by day`, "2026-03-01 2", "2026-03-02 0")
}

func TestTimesCompareAlikeInEachPlace(t *testing.T) {
	slow.Test(t)
	f := setup(t, withFile(t))
	f.appended = 13 // 23:00, midnight and 01:00
	for range 3 {
		f.add("a", "t", "1")
	}
	f.want("create table days(day text primary key); insert into days values ('2026-03-02')")
	for rest, want := range map[string]string{
		"where x = '2026-03-02'": "1", "where x <= '2026-03-02'": "2", "where x >= '2026-03-02'": "2", "where '2026-03-02T01:00+01:00' < x": "1",
		"where x between '2026-03-01' and '2026-03-02T00:30:00Z'": "2", "where x not between '2026-03-01' and '2026-03-02T00:30:00Z'": "1",
		"where x in ('2026-03-02', '2026-03-01T23:00Z', '2020-01-01')": "2", "where x not in (select day from days)": "2",
		"join days on x = day": "1", "join days on day = x": "1", "join days on day < x": "1", "join days on day in (select x from t)": "3",
		"having max(x) = '2026-03-02T01:00Z'": "3", "group by iif(x > '2026-03-01T22:00Z', 'late', 'early')": "3",
	} {
		for _, script := range disguises("time", "select count(*) from t "+rest) {
			f.want(script, want)
		}
	}
	f.want("update c set p = -p where x = '2026-03-02'; select min(p) from c", "-2")
	f.wantRefusal("create view w as select p from c where x = '2026-03-02'; select * from w", "never equal")
	f.wantRefusal("create table named as select x = '2026-03-02' from c", "never equal")
	f.want("select count(*) from sqlite_schema where sql like '%collate%'", "0")
}

func TestAnEventWithoutATimeHasItsStamp(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "timed", "1")
	must(f.client.Append(t.Context(), "a", event.ExpectAny, event.Event{ID: "x", Source: "/", Type: "t"}))
	f.want("select _time = '2026-03-01T10:00Z', _time = stamp from events", "1 0", "0 1")
	f.want("create table copy as select * from events; select time from events", "2026-03-01 10:00:00", "<nil>")
	for _, table := range []string{"events", "copy"} {
		for _, plain := range []string{"time is null", "time is not null and time > '2020-01-01'", "coalesce(time, stamp) = stamp"} {
			f.want("select count(*) from "+table+" where "+plain, "1")
		}
		for _, doubtful := range []string{"where t > datetime('now', '-1 day')", "group by date(t)", "order by t"} {
			f.wantRefusal("select 1 from (select time t from "+table+") "+doubtful, "_time")
		}
	}
	f.want("select date(time) from events where type = 'timed'", "2026-03-01")
	f.wantRefusal("create table model as select position, time from events", "_time")
	f.wantMistake("select _time from copy", "_time", "coalesce")
}

func TestListsReadTheHistoryOnce(t *testing.T) {
	f := setup(t, Config{})
	for range 5 {
		f.add("a", "t", "1")
	}
	for condition, want := range map[string][]int{ // results, reads, and rows read
		"time in (select time from events)":                        {5, 2, 10},
		"_time in ('2026-03-01T10:00Z', '2026-03-01 11:00')":       {2, 1, 5},
		"id in ('1', '2', 'x')":                                    {2, 1, 2},
		"id = '1' or id = '2'":                                     {2, 1, 2},
		"id in (select '' || value from generate_series(3, 5000))": {2, 1, 5},
		"actor in ('x', 'y')":                                      {0, 1, 5},
	} {
		check(f.run("select id from events where " + condition))
		if got := []int{len(f.rows), f.db.current.reads, int(f.db.Rows())}; !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", condition, got, want)
		}
	}
}

func TestStatisticsAndCasefold(t *testing.T) {
	f := setup(t, Config{})
	const values = " from json_each('[2, 4, 4, 4, 5, 5, 7, 9, null]')"
	f.want("select median(value), percentile(value, 75), percentile_cont(value, 0.75), stddev_pop(value)"+values, "4.5 5.5 5.5 2")
	f.wantRefusal("select percentile(value, 0.95)"+values, "0 to 100")
	f.wantMistake("select stddev(value)"+values, "stddev", "stddev_samp")
	f.want("select casefold('KÖLNER Straße'), casefold(null), lower('ÖL'), 'Ö' like 'ö'", "kölner strasse <nil> Öl 0")
}

func TestLongStatementsAreJudgedToo(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.addPrices()
	var rows []string
	for i := range 3000 {
		rows = append(rows, fmt.Sprintf("(%d)", i))
	}
	list := strings.Join(rows, ",")
	f.wantRefusal("select 1 from events where data->>'code' in ("+list+")", "every number")
	f.wantRefusal("select distinct column1 from events, (values "+list+") where data->>'code' = column1", "every number")
}
