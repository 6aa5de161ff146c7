package sqldb

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// wantRowsOfCopy runs a statement on the table copied, and then on events. It has TABLE in place of their names.
func (f *fixture) wantRowsOfCopy(script string) {
	f.t.Helper()
	check(f.run(strings.ReplaceAll(script, "TABLE", "copied")))
	want := f.rows
	if err := f.run(strings.ReplaceAll(script, "TABLE", "events")); err != nil || len(want) == 0 || !slices.Equal(f.rows, want) {
		f.t.Fatalf("%s\ngot %q, error %v\nwant %q", script, f.rows, err, want)
	}
}

func TestExcerptsGiveTheValuesOfTheWholeData(t *testing.T) {
	f := setup(t, Config{Unchecked: true})
	g := generator{rand.New(rand.NewPCG(1, 2))}
	var ops []client.Op
	for n := range 200 {
		ops = append(ops, client.AppendOp("a", event.ExpectAny, g.event(n)))
	}
	must(f.client.Commit(t.Context(), ops...))
	f.want("create table copied as select * from events")
	value := func() string {
		path := g.pick("a", "b", "ä", "a-b", "none", "$.a", "$.a.b", "$.a[0]", "$[0]")
		return fmt.Sprintf(g.pick("data->>'%s'", "x.\"DATA\" ->> '%s'", "-data->>'%s'", "json_array(json_extract(data, '%s'))"), path)
	}
	for range 100 {
		f.wantRowsOfCopy(fmt.Sprintf(g.pick(
			"select id, quote(max(%s)), quote(%s) from TABLE x group by id",
			"select quote(%s), count(%s) from TABLE x group by 1 order by 1",
			"select id, quote(lag(%s) over (order by id)) from TABLE x group by id having %s is not 7",
		), value(), value()))
		if f.db.current.excerptPaths == nil {
			t.Fatalf("%s\ngot no excerpts", f.db.current.script)
		}
	}
}

func TestAnyOtherUseGetsTheWholeData(t *testing.T) {
	f := setup(t, Config{Unchecked: true})
	f.add("a", "t", `{"n":1,"m":{"n":2},"path":"n"}`)
	f.want(`create table copied as select * from events; create table documents as select data from events;
		create view of_events as select data d from events; create view of_copied as select data d from copied;
		create table seen(text); create table to_events(n); create table to_copied(n);
		create trigger a after insert on to_events begin insert into seen select data from events; end;
		create trigger b after insert on to_copied begin insert into seen select data from copied; end`)
	for _, script := range []string{
		"select data->>'n', data from TABLE group by id",
		"select data->>'n', data->'m' from TABLE group by id",
		"select data->>'n', data->>'$' from TABLE group by id",
		"select data->>(data->>'path') from TABLE group by id",
		"select json_extract(data, '$.n', '$.m') from TABLE group by id",
		"select json_extract(data, '$.m' || '.n'), data->>'n' from TABLE group by id",
		"select ' ' || x.data->>'n' from TABLE x group by id",
		"select ' ' || + +x.data->>'n' from TABLE x group by id",
		"select data->>'x'.type, data->>'n' from TABLE x group by id",
		"select * from TABLE group by data->>'n'",
		"select id, x.* from TABLE x group by data->>'n'",
		"select count(*) from TABLE x natural join documents group by x.data->>'n'",
		"select data->>'n', d from TABLE, (of_TABLE) group by id",
		"delete from seen; insert into to_TABLE select data->>'n' from TABLE group by id; select text from seen",
	} {
		f.wantRowsOfCopy(script)
	}
}

func TestAnExcerptHidesNoSimilarPath(t *testing.T) {
	f := setup(t, Config{})
	f.add("a", "old", `{"total":1}`)
	f.add("a", "new", `{"Total":2}`)
	f.wantRefusal("select sum(data->>'totals') from events group by type", "there is a similar path; write '$.total'")
	f.wantRefusal("select sum(case when type = 'new' then data->>'total' end) from events group by type", "there is a similar path; write '$.Total'")
}

func TestExcerptsKeepTheAnswersOfUnusualData(t *testing.T) {
	f := setup(t, Config{Unchecked: true})
	for _, data := range []string{
		`{"n":null}`, `{}`, `{"n":1,"n":2}`, `{"\u006e":3}`, `{"n":9223372036854775807}`, `{"n":-0.0}`, `{"n":1e2}`, `{"n":""}`,
		`{"n":"null"}`, `{"n":"a\u0000b"}`, `{"n":true}`, `{"n":{"m":[1]}}`, `{"n":[1, 2]}`, ` {"n":4}`, `[1]`, `"n"`, `null`,
	} {
		f.add("a", "t", data)
	}
	must(f.client.Commit(t.Context(), client.AppendOp("a", event.ExpectAny,
		event.Event{ID: "text", Source: "/a", Type: "t", DataContentType: "text/plain", Data: []byte(`{"n":`)})))
	f.want("create table copied as select * from events")
	for _, script := range []string{
		"select id, quote(data->>'n'), typeof(data->>'n'), json_array(data->>'n', json_extract(data, '$.n')) from TABLE group by id",
		"select json_group_array(json_extract(data, '$.n') order by position), count(distinct data->>'n') from TABLE group by type",
		"select distinct typeof(data->>'n') from TABLE group by id having data->>'n' is not 1 order by 1",
		"select id, rank() over (order by data->>'n') from TABLE group by id order by data->>'n', id",
		"select id, quote((select x.data->>'n' from TABLE y group by y.type)) from TABLE x group by id",
		"select x.id, y.id from TABLE x, TABLE y where x.type in (select type from TABLE group by 1) and x.data->>'n' = y.data->>'n' order by 1, 2",
	} {
		f.wantRowsOfCopy(script)
		if f.db.current.excerptPaths == nil {
			t.Errorf("%s\ngot no excerpts", script)
		}
	}
}
