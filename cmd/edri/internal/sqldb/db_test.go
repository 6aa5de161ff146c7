package sqldb

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/base/warnings"
	"github.com/edri-io/edri/server/servertest"
)

func check(err error) {
	if err != nil {
		panic(err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

// fixture is a node and a database. It is also the Output of its statements.
type fixture struct {
	t        *testing.T
	url      string
	client   *client.Client
	db       *DB
	appended int
	rows     []string
	warnings []string
	ended    bool // the last result
	onRow    func()
}

func setup(t *testing.T, cfg Config) *fixture {
	t.Parallel()
	f := &fixture{t: t}
	f.connect(servertest.Node(t, nil), cfg)
	return f
}

func (f *fixture) connect(url string, cfg Config) {
	c := must(client.New(client.Config{Servers: []string{url}}))
	cfg.Warn = func(warning string) { f.warnings = append(f.warnings, warning) }
	db := must(Open(f.t.Context(), c, cfg))
	f.t.Cleanup(func() { check(errors.Join(db.Close(), c.Close())) })
	f.url = url
	f.client = c
	f.db = db
}

func (f *fixture) Begin([]Column) error {
	f.ended = false
	return nil
}

func (f *fixture) End() error {
	f.ended = true
	return nil
}

func (f *fixture) Row(values []any) error {
	f.rows = append(f.rows, strings.TrimSpace(fmt.Sprintln(values...)))
	if f.onRow != nil {
		f.onRow()
	}
	return nil
}

// add appends an event. The first event has the time 2026-03-01 10:00, and each further event an hour more.
func (f *fixture) add(stream, typ, data string) event.Position {
	e := event.Event{
		ID: fmt.Sprint(f.appended), Source: "/test", Type: typ, DataContentType: "application/json", Data: []byte(data),
		Time: time.Date(2026, 3, 1, 10+f.appended, 0, 0, 0, time.UTC),
	}
	f.appended++
	return must(f.client.Append(f.t.Context(), stream, event.ExpectAny, e)).Position
}

func (f *fixture) run(script string) error {
	f.rows = nil
	f.warnings = nil
	f.ended = false
	return f.db.Run(f.t.Context(), script, f)
}

func (f *fixture) want(script string, rows ...string) {
	f.t.Helper()
	if err := f.run(script); err != nil || !slices.Equal(f.rows, rows) || f.warnings != nil {
		f.t.Errorf("%s\ngot %q, error %v, warnings %q\nwant %q", script, f.rows, err, f.warnings, rows)
	}
}

func (f *fixture) wantWarning(script, text string) {
	f.t.Helper()
	if err := f.run(script); err != nil || len(f.warnings) != 1 || !strings.Contains(f.warnings[0], text) {
		f.t.Errorf("%s\ngot error %v, warnings %q\nwant the warning %q", script, err, f.warnings, text)
	}
}

// wantRefusal wants a statement to fail before the end of its result, and to succeed if it is unchecked.
func (f *fixture) wantRefusal(script, text string) {
	f.t.Helper()
	err := f.run(script)
	if _, ok := errors.AsType[*Mistake](err); !ok || f.ended || !strings.Contains(err.Error(), text) {
		f.t.Errorf("%s\ngot %q, error %v, warnings %q\nwant the refusal %q", script, f.rows, err, f.warnings, text)
	}
	f.db.cfg.Unchecked = true
	defer func() { f.db.cfg.Unchecked = false }()
	if err := f.run(script); err != nil {
		f.t.Errorf("%s\nunchecked: %v", script, err)
	}
}

func (f *fixture) wantCode(script string, code event.Code) {
	f.t.Helper()
	if err := f.run(script); event.CodeOf(err) != code {
		f.t.Errorf("%s\ngot %q, error %v\nwant %s", script, f.rows, err, code)
	}
}

func (f *fixture) wantMistake(script, at, text string) {
	f.t.Helper()
	err := f.run(script)
	m, ok := errors.AsType[*Mistake](err)
	if !ok || !strings.HasPrefix(string([]rune(m.Text)[m.Column-1:]), at) || !strings.Contains(m.Error(), text) {
		f.t.Errorf("%s\ngot %q, error %v\nwant %q at %q", script, f.rows, err, text, at)
	}
}

func TestEventsHaveTheColumnsOfAnExport(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.want("select name from pragma_table_info('events')", eventrow.Names...)
	f.want("select count(*), :last from events", "0 0")
	f.add("a", "t", `{"n": 1.50}`)
	must(f.client.Append(t.Context(), "a", event.ExpectAny, event.Event{ID: "x", Source: "/", Type: "t", DataContentType: "text/plain", Data: []byte("{")}))
	f.want("select data, bytes, data->>'n', subject, cause from events", `{"n": 1.50} <nil> 1.5 <nil> <nil>`, "<nil> [123] <nil> <nil> <nil>")
}

func TestAllReadsEndAtOnePosition(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", "1")
	f.onRow = func() { f.add("a", "t", "1") }
	f.want("select count(*) from events; select count(*), :last from events", "1", "1 1")
	f.want("select :last", "3")
}

func TestMistakesHaveAPlaceAndAHint(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.add("a", "t", `{"total":7,"a":{"b":1}}`)
	for _, c := range [][3]string{
		{"select 1;\nselect 'ä', strem from events;", "strem", "line 2, column 13: no such column: strem; did you mean stream?"},
		{`select "strem" from events`, `"strem"`, "did you mean stream?"},
		{`select 1 from events where type = "order.placed"`, `"order`, "write 'order.placed'"},
		{"select total from events", "total", "data->>'total'"},
		{"select data.a.b from events", "data", "data->>'$.a.b'"},
		{"select 1 from events('total > 1') where position > 9", "'total", "data."},
		{"select 1 from runs('status =')", "'status", "filter"},
		{"select 1 from events(null)", "select", "must be a text"},
		{"select 1 from event", "event", "events, keys, runs"},
		{"select cuont(*) from events", "cuont", "no such function"},
		{"select * form events", "form", "syntax error; check"},
		{"select 'a", "'a", "closed"},
		{"select :first", ":first", "only parameter"},
		{"select ?", "select", "only parameter"},
		{"select 1\x00 where 0", "\x00", "UTF-8"},
		{"select 1; commit", "commit", "one transaction"},
		{"delete from events", "delete", "only reads"},
		{"create table runs(a)", "runs", "another name"},
		{"select 1 from events where data->'total' > 100", "->", "write ->>"},
		{"select 1 from events where data->'country' = 'DE'", "->", "write ->>"},
		{"select 'x'->>'a'", "select", "json_valid"},
		{"select 1 from keys where value > 10", "value", "as numeric"},
		{"select 1 from runs where started > 'today'", "'today", "not a time"},
		{"-- nothing", "--", "no statement"},
	} {
		f.wantMistake(c[0], c[1], c[2])
	}
	f.wantWarning("select data->>'total', data->>'price', data->>'$.a.c' from events", "at '$.a.c' or 'price';")
	f.wantWarning("select 1 from runs where status = 'paused'", "no run can have")
}

func TestTimesCompareAsTimes(t *testing.T) {
	f := setup(t, Config{})
	for range 3 {
		f.add("a", "t", "1")
	}
	for _, eleven := range []string{"'2026-03-01 11:00'", "'2026-03-01T11:00:00.000Z'", "'2026-03-01T12:00:00+01:00'", "datetime('2026-03-01', '+11 hours')"} {
		f.want("select time from events where time = "+eleven, "2026-03-01 11:00:00")
		f.want("with e as materialized (select time from events) select count(*) from e where time <= "+eleven, "2")
	}
	f.want("select date(time), count(*) from events where time like '2026-03%' and time glob '2026-*' and stamp > datetime('now', '-1 day') group by 1", "2026-03-01 3")
	for _, wrong := range []string{"time > '1.3.2026'", "stamp > 2026-03-01", "time != 'today'", "stamp > unixepoch()", "time > '2026-3-1' and type = 'none'"} {
		f.wantMistake("select 1 from events where "+wrong, "", "not a time")
	}
	f.want("create table copy as select time from events; select count(*) from copy where time > datetime('2026-03-01T11:00Z')", "1")
	f.want("select count(*) from copy where time > '2026-03-01T11:00Z'", "1")
}

func TestNumbersAreNotRoundedInSilence(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "t", `{"price":0.1,"id":9007199254740993,"wei":123456789012345678901,"fine":0.12345678901234567891,"huge":1e999999999,"tiny":1e-999}`)
	f.add("a", "t", `{"price":0.2000000000000000000000,"id":1,"wei":1}`)
	f.want("select sum(data->>'price'), sum(data->>'id'), decimal_sum(data->'wei'), sum(null) from events", "0.3 9007199254740994 123456789012345678902 <nil>")
	f.want("select sum(value) over (rows 1 preceding) from json_each('[0.1, 0.2, 3, null, 4]')", "0.1", "0.3", "3.2", "3", "4")
	for _, path := range []string{"'$.wei'", "'$.fine'", "'$.huge'", "'$.tiny'"} {
		f.wantMistake("select data->>"+path+" from events", path, "too many digits")
		f.wantMistake("select json_extract(data, "+path+") from events", path, "too many digits")
	}
	f.wantMistake("select sum(9223372036854775807) from events", "sum", "too large")
	f.wantRefusal("select sum(data->'wei') from events", "decimal_sum")
	f.wantRefusal("select sum(stream) from events", "needs numbers")
}

func TestExtractionGivesTheValuesOfSQLite(t *testing.T) {
	f := setup(t, Config{})
	f.want(`select count(*) from json_each('[null, true, false, "", "a\n\u00e4", -0, 7, 7.0, 19.99, 1e3, 0.30000000000000004, [], {"a": [1]}]')
		where json->>key is value and typeof(json->>key) = typeof(value) and json_array(json_extract(json, fullkey)) = json_array(value)`, "13")
	f.want(`select '{"a":1,"a":2}'->>'a', '{"\u0061":1,"a":2}'->>'a', '{"a": [ 1 ]}'->>'a', '{"b":{"a":1}}'->>'a', '{"a": "x" }'->>'$.a'`, "1 1 [1] <nil> x")
}

func TestAWarningCanFailAScriptAndUndoItsWrites(t *testing.T) {
	cfg := withFile(t)
	cfg.FailOnWarning = true
	cfg.Silence = warnings.UnmatchedField.Code
	f := setup(t, cfg)
	f.add("a", "t", `{"total":"9.50"}`)
	err := f.run("create table large as select id from events where data->>'price' > 300; select 'not reached'")
	if !errors.Is(err, warnings.ErrWarned) || len(f.warnings) != 1 || f.rows != nil {
		t.Errorf("got error %v, warnings %q and rows %q; want ErrWarned after one warning", err, f.warnings, f.rows)
	}
	f.want("select count(*) from sqlite_schema; select count(*) from events('data.price > 1')", "0", "0")
}

func TestScriptsAreSplitAtTheirOwnSemicolons(t *testing.T) {
	f := setup(t, Config{})
	f.want(`create table a("x;" /* ; */); create table b(x); -- it's;
		create trigger t after insert on a begin insert into b select case when 1 then ';''' end; end;;
		create view v as select * from events; insert into a select count(*) from v; select * from b`, ";'")
}

func TestTheExtensionOfLongKeysIsNoMisspelling(t *testing.T) {
	f := setup(t, Config{})
	f.fill()
	f.want("select count(extensions->>'kvkey') from events where stream = 'kv/a'", "0")
	f.wantWarning("select count(extensions->>'kvkye') from events where stream = 'kv/a'", "spelling")
}
