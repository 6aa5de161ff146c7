package sqldb

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/zones"
)

func inZone(name string) Config { return Config{Zone: must(zones.Load(name))} }

// addAt appends events that have a time as their own, and at the path 'at'.
func (f *fixture) addAt(times ...string) {
	for _, text := range times {
		e := event.Event{
			Source: "/test", Type: "t", DataContentType: "application/json", Data: fmt.Appendf(nil, `{"at":%q}`, text),
			Time: must(time.Parse(time.RFC3339, text)),
		}
		must(f.client.Append(f.t.Context(), "a", event.ExpectAny, e))
	}
}

// In 2026, Berlin's clocks skip 02:00 to 03:00 on 29 March, and repeat it on 25 October.
func TestEachDateFunctionUsesTheZone(t *testing.T) {
	f := setup(t, inZone("Europe/Berlin"))
	for expression, want := range map[string]string{
		// A time with an offset is converted.
		"date('2026-02-28T23:30:00Z'), time('2026-02-28 18:30-05:00')":                              "2026-03-01 00:30:00",
		"datetime('2026-06-30T22:00:00.25Z', 'subsec')":                                             "2026-07-01 00:00:00.250",
		"strftime('%Y-%m %H %j %w %%s %s', '2026-02-28T23:00:00Z')":                                 "2026-03 00 060 0 %s 1772319600",
		"date(1772319600, 'unixepoch'), date('1772319600', 'auto')":                                 "2026-03-01 2026-03-01",
		"julianday('2026-02-28T23:00Z') = julianday('2026-03-01')":                                  "1",
		"timediff('2026-03-01T23:00Z', '2026-03-01')":                                               "+0000-00-01 00:00:00.000",
		"datetime('2026-02-28T23:30Z', 'start of month', '+1 month')":                               "2026-04-01 00:00:00",
		"date('2026-01-30T23:30Z', '+1 month', 'floor')":                                            "2026-02-28",
		"date('2026-03-01T23:30Z', 'weekday 0')":                                                    "2026-03-08",
		"datetime('2026-03-01T12:00Z', 'localtime')":                                                "2026-03-01 13:00:00",
		"datetime('2026-03-01 00:30', 'utc'), time('12:00', 'utc', 'utc')":                          "2026-02-28 23:30:00 11:00:00",
		"unixepoch('2026-03-01T00:00Z'), unixepoch('2026-03-01 01:00:00.5', 'subsec') - 1772323200": "1772323200 0.5",
		// A time without an offset is never shifted, even if the clock skips it.
		"date('2026-03-01'), datetime('2026-03-01 23:30'), time('00:30')":  "2026-03-01 2026-03-01 23:30:00 00:30:00",
		"datetime('2026-03-29 02:30'), strftime('%H', '2026-10-25 02:30')": "2026-03-29 02:30:00 02",
		"datetime(julianday('2026-03-01 23:30')), date(2461100.5, 'auto')": "2026-03-01 23:30:00 2026-03-01",
		"datetime(unixepoch('2026-07-01 00:30'), 'unixepoch')":             "2026-07-01 00:30:00",
		// Hours pass, and days count on the clock.
		"datetime('2026-03-28 12:00', '+1 day'), datetime('2026-03-28 12:00', '+24 hours')": "2026-03-29 12:00:00 2026-03-29 13:00:00",
		"time('2026-03-29 01:30', '+30 minutes'), time('2026-03-29 03:00', '-00:01')":       "03:00:00 01:59:00",
		"(unixepoch('2026-03-30') - unixepoch('2026-03-29')) / 3600":                        "23",
		"(unixepoch('2026-10-26') - unixepoch('2026-10-25')) / 3600":                        "25",
		"julianday('2026-03-30') - julianday('2026-03-29')":                                 "1",
		"datetime('2026-10-25T00:30Z'), datetime('2026-10-25 02:30', '+1 hour')":            "2026-10-25 02:30:00 2026-10-25 02:30:00+01:00",
		"unixepoch(datetime('2026-10-25T01:30Z')) - unixepoch('2026-10-25 02:30')":          "3600",
		// The present is one moment.
		"current_timestamp = datetime('now'), current_date = date(), current_time = time()": "1 1 1",
		"current_timestamp = datetime(unixepoch(), 'unixepoch'), length(time('subsec'))":    "1 12",
		"date(null), strftime(null, 'now'), strftime(), timediff(null, 'now')":              "<nil> <nil> <nil> <nil>",
	} {
		f.want("select "+expression, want)
	}
	f.want(fmt.Sprintf("select unixepoch() - %d between 0 and 3600", time.Now().Unix()), "1")
	f.wantRefusal("select date('2026-03-01T10:00Z', '-1 week')", "gives null")
	f.wantRefusal("select unixepoch('1.3.2026')", "gives null")
}

// A zone with the offset of UTC takes the way of any other zone, and must give the results of SQLite's own functions.
func TestTheZonesDateFunctionsAcceptWhatSQLiteAccepts(t *testing.T) {
	slow.Test(t)
	own := setup(t, Config{Unchecked: true, Zone: time.UTC})
	replaced := &fixture{t: t}
	replaced.connect(own.url, Config{Unchecked: true, Zone: time.FixedZone("zero", 0)})
	g := generator{rand.New(rand.NewPCG(1, 2))}
	value := func() string {
		return g.pick("'2026-01-31'", "'2024-02-29 23:59:59.9996'", "'2026-03-01T00:30+01:00'", "'2026-03-01 10:00:00.25 Z '", "'10:00'", "'10:00-02:00'",
			"2461100.75", "'2461100'", "1772319600", "1772319600.5", "-1", "1e300", "null", "''", "'soon'", "'xyz'", "cast('2026-03-01T10:00Z' as blob)")
	}
	for range 400 {
		args := value()
		for range g.IntN(4) {
			args += ", " + g.pick("'+1 day'", "'-3 months'", "'floor'", "'start of year'", "'weekday 3'", "'+90 MINUTES'", "'-1.5 seconds'", "'+02:30'",
				"'+0001-01-01 01:00'", "'subsec'", "'unixepoch'", "'auto'", "'julianday'", "'1 week'", "null", "7")
		}
		call := g.pick("date(", "time(", "datetime(", "unixepoch(", "julianday(", "strftime('%F %H:%M:%f %s %%s %W', ") + args + ")"
		script := "select " + g.pick(call, call, call, "timediff("+value()+", "+value()+")")
		check(own.run(script))
		check(replaced.run(script))
		if !slices.Equal(replaced.rows, own.rows) {
			t.Errorf("%s: got %q, want %q", script, replaced.rows, own.rows)
		}
	}
}

func TestTimeColumnsShowAndCompareInTheZone(t *testing.T) {
	slow.Test(t)
	f := setup(t, inZone("Europe/Berlin"))
	f.addAt("2026-02-28T22:30:00Z", "2026-02-28T23:00:00Z", "2026-06-30T22:30:00.5Z")
	f.want("select time, date(_time), date(data->>'at') from events",
		"2026-02-28 23:30:00 2026-02-28 2026-02-28", "2026-03-01 00:00:00 2026-03-01 2026-03-01", "2026-07-01 00:30:00.5 2026-07-01 2026-07-01")
	for rest, want := range map[string]string{
		"where x = '2026-03-01'": "1", "where x >= '2026-03-01'": "2", "where x < '2026-02-28T23:00:00Z'": "1", "where x like '2026-07%'": "1",
		"where x > datetime('2026-06-30T22:00Z')": "1", "having max(x) = '2026-07-01T00:30:00.5+02:00'": "3", "where unixepoch(x) = 1772319600": "1",
	} {
		for _, script := range disguises("time", "select count(*) from t "+rest) {
			f.want(script, want)
		}
	}
	f.want("select count(*) from events where stamp between datetime('now', '-30 minutes') and datetime('now', '+30 minutes')", "3")
	f.wantRefusal("select 1 from events where data->>'at' >= '2026-03-01'", "another form")
	f.wantRefusal(`select 1 from events('time >= "2026-03-01"')`, "as UTC")
	f.want(`select count(*) from events('time >= "2026-03-01 00:00+01:00"')`, "2")
}

func TestTheRepeatedHourKeepsItsOrder(t *testing.T) {
	f := setup(t, inZone("Europe/Berlin"))
	f.addAt("2026-10-25T00:45:00Z", "2026-10-25T01:15:00Z", "2026-10-25T02:00:00Z")
	f.want("select _time, unixepoch(_time) - unixepoch('2026-10-25'), strftime('%H', _time) from events order by _time",
		"2026-10-25 02:45:00 9900 02", "2026-10-25 02:15:00+01:00 11700 02", "2026-10-25 03:00:00 14400 03")
	f.want("select position from events where _time > '2026-10-25 02:50'", "2", "3")
	f.want("select datetime(_time) >= '2026-10-25', count(*) from events group by 1", "1 3")
	f.want("select max(e._time) from events e where position < 3", "2026-10-25 02:15:00+01:00")
}

func TestTheRemedyForATimeWithoutAnOffsetAsksForItsZone(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"at":"2026-07-01T12:00:00-07:00"}`)
	f.wantRefusal("select 1 from events where data->>'at' = '2026-07-01 19:00:00'", "add --zone")
}

func TestATimeInTheRepeatedHourHidesNoOtherTimeWithItsOffset(t *testing.T) {
	f := setup(t, inZone("Europe/Berlin"))
	f.add("a", "t", `{"at":"2026-10-25 02:15:00+01:00","due":"2026-07-02"}`)
	f.add("a", "t", `{"at":"2026-07-01 23:30:00+01:00","due":"2026-07-02"}`) // 2 July in Berlin
	f.wantRefusal("select count(*) from events where data->>'at' >= data->>'due'", "another form")
}

func TestTimesCompareAndSortAsMomentsInTheRepeatedHour(t *testing.T) {
	slow.Test(t)
	f := setup(t, inZone("Europe/Berlin"))
	f.addAt("2026-10-20T12:00:00Z", "2026-10-25T00:21:00Z", "2026-10-25T00:55:00Z", "2026-10-25T01:05:00Z", "2026-10-25T01:30:00Z")
	for _, x := range []string{"datetime(data->>'at')", "_time"} {
		for question, want := range map[string]string{
			"select p from t order by x":                                                                 "1 2 3 4 5",
			"select p from t group by x order by x desc limit 2":                                         "5 4",
			"select rank() over (order by x) from t order by p":                                          "1 2 3 4 5",
			"select p from (select p, max(x) from t where p < 5)":                                        "4",
			"select max(x) like '%+01:00' from t where p < 5 having max(x) is not null":                  "1",
			"select p from t group by p having max(x) is not null order by max(x)":                       "1 2 3 4 5",
			"select p from t where x > datetime('2026-10-24T01:11Z', '+24 hours')":                       "5",
			"select p from t where x between '2026-10-25 02:50:00' and '2026-10-25 03:00:00' order by p": "3 4 5",
			"select count(*) from t a, t b where a.x < b.x and a.p < b.p":                                "10",
		} {
			for _, script := range disguises(x, question) {
				f.want(script, strings.Fields(want)...)
			}
		}
	}
	f.want("select position from events order by datetime(data->>'at', 'subsec') desc, 1 limit 2", "5", "4")
	f.want("select count(*) from events where datetime(data->>'at') > datetime(_time, '+30 minutes')", "0")
	f.want(`create view latest as select max(_time) from events where datetime(data->>'at') < datetime('2026-10-25T01:10Z');
		select "max(_time)" from latest`, "2026-10-25 02:05:00+01:00")
}

func TestADifferenceOfTimesIsTheTimeThatHasPassed(t *testing.T) {
	f := setup(t, inZone("Europe/Berlin"))
	f.addAt("2026-10-25T00:55:00Z", "2026-10-25T01:05:00Z")
	const pair = " from events a, events b where a.position < b.position"
	const minutes = "select round((julianday(b.data->>'at') - julianday(a._time)) * 1440)" + pair
	f.want(minutes, "10")
	f.want("create view v as "+minutes+"; select * from v", "10")
	f.want("select timediff(b._time, a._time)"+pair, "+0000-00-00 00:10:00.000")
	for expression, want := range map[string]string{
		"round(24 * (julianday('2026-03-29 12:00') - julianday('2026-03-29 12:00', '-1 day')))": "23",
		"julianday(date('2026-10-26T10:00Z')) - julianday('2026-10-24T10:00Z', 'start of day')": "2",
		"julianday('2026-10-25 12:00') - julianday('2026-10-25')":                               "0.5",
		"1 - julianday('2026-01-01') - julianday('2026-01-01') < -1e6":                          "1",
		"julianday('2026-01-01') - julianday('2026-01-01') * 0 > 1e6":                           "1",
		"2 * +julianday('2026-01-01') - julianday('2026-01-01') > 1e6":                          "1",
		"julianday() - julianday('now'), julianday(null) - julianday()":                         "0 <nil>",
	} {
		f.want("select "+expression, want)
	}
	const hours = "round(24 * (julianday('2026-10-26 00:00') - julianday(start)))"
	f.want("create table d(start, hours as ("+hours+")); insert into d values ('2026-10-25 00:00'); select hours from d", "25")
	f.want("values ("+strings.Replace(hours, "start", "'2026-10-25 00:00'", 1)+")", "25")
	f.want("select max(julianday(date(_time))) - min(julianday(date(_time))) from events", "0")
	f.addAt("2026-12-01T12:00:00Z")
	f.want("select position from events where position != 2 order by julianday(_time)", "1", "3")
}

func TestAZoneChangesNoNameAndNoOtherCollation(t *testing.T) {
	f := setup(t, inZone("Europe/Berlin"))
	f.addAt("2026-10-24T00:55:00Z", "2026-10-24T12:55:00Z")
	const span = "julianday(max(_time)) - julianday(min(_time))"
	for _, kind := range []string{"table", "temp table", "view"} {
		name := strings.ReplaceAll(kind, " ", "_") + "_1"
		f.want(`create `+kind+` `+name+` as select max(_time), `+span+`, e.position collate nocase from events e;
			select "max(_time)", "`+span+`", position > 0 from `+name, "2026-10-24 14:55:00 0.5 1")
	}
	f.want(`select "`+span+`" from (select `+span+` from events)`, "0.5")
	f.want("select count(*) from events where iif(datetime(_time) > datetime('2026-01-01'), 'A', '') = 'a' collate nocase", "2")
}

func TestClocksOfOtherZonesChangeToo(t *testing.T) {
	t.Parallel()
	for name, day := range map[string]string{
		"America/Sao_Paulo": "2018-11-04", "America/Havana": "2026-11-01", "Australia/Lord_Howe": "2026-04-05", "Pacific/Apia": "2011-12-30",
	} {
		z := zone{must(zones.Load(name))}
		start := must(time.Parse(time.DateOnly, day)).Add(-24 * time.Hour)
		for at := start; at.Sub(start) < 72*time.Hour; at = at.Add(15 * time.Minute) {
			text := z.format(at)
			if got := must(z.parse(text)); !got.Equal(at) || !strings.HasPrefix(text, at.In(z.Location).Format(time.DateTime)) {
				t.Fatalf("%s: %v is written as %s, and read as %v", name, at, text, got)
			}
		}
	}
}

func TestADayThatAnOffsetChangesWarnsWithoutAZone(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.add("a", "t", `{"early":"2026-03-01T12:00:00+01:00","late":"2026-02-28 12:00-05:00","noon":"2026-03-01T12:00:00+01:00"}`)
	f.add("a", "t", `{"early":"2026-03-01T00:30:00+01:00","late":"2026-02-28 19:00-05:00","noon":"2026-03-01T01:00:00+01:00"}`)
	chosen := &fixture{t: t}
	chosen.connect(f.url, Config{Zone: time.UTC})
	for _, use := range []string{
		"date(x)", "time(x)", "strftime('%Y-%m', x)", "datetime(x, 'start of month')", "date(datetime(x))", "datetime(x) >= '2026-03-01'",
		"datetime(x) >= '2026-03-01 00:00:00'", "datetime(x) >= datetime('2026-03-01')", "unixepoch(x) < unixepoch('2026-03-01')",
	} {
		question := "select " + use + " from t"
		for _, script := range disguises("data->>'early'", question) {
			f.wantRefusal(script, "add --zone")
			chosen.want(script, f.rows...)
		}
		f.wantRefusal(disguises("data->>'late'", question)[0], `"2026-02-28 19:00-05:00" from 'late' is on another day`)
		f.want("select count(*) from ("+disguises("data->>'noon'", question)[0]+" group by 1 limit 1)", "1")
	}
	f.want("select datetime(data->>'early'), strftime('%s', data->>'early'), date('2026-03-01T00:30+01:00') from events where position = 2",
		"2026-02-28 23:30:00 1772321400 2026-02-28")
	f.want(`select strftime('%FT%TZ', x), date(x, 'utc'), unixepoch(x) < unixepoch('2026-03-01T00:00Z')
		from (select data->>'early' x from events where position = 2)`, "2026-02-28T23:30:00Z 2026-02-28 1")
}

func TestOnlyADayThatChangesTheResultWarns(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	uses := []string{"date(x)", "strftime('%Y-%m', x, '-14 days')", "strftime('%G-%V', x)", "strftime('%Y-%m', datetime(x))", "date(x, 'start of month')", "strftime('%Y', x)"}
	for _, c := range []struct {
		at      string
		changed int // the number of uses that the values so far change
	}{
		{"2025-04-15T00:30:00+02:00", 2}, {"2025-04-14T00:30:00+02:00", 3}, {"2025-05-01T00:30:00+02:00", 5}, {"2025-12-31T23:30:00-02:00", 6},
	} {
		f.addAt(c.at)
		for i, use := range uses {
			script := "select count(" + use + ") > 0 from (select data->>'at' x from events)"
			if i < c.changed {
				f.wantRefusal(script, "add --zone")
			} else {
				f.want(script, "1")
			}
		}
	}
	f.want("select strftime('%Y-%m', data->>'at') from events where position = 1", "2025-04")
}
