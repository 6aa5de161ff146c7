package sqldb

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
)

// addOrders appends orders, and then a payment for nine of ten. All have two streams.
func (f *fixture) addOrders(count int) {
	for _, typ := range []string{"placed", "paid"} {
		var ops []client.Op
		for n := range count {
			if typ == "paid" && n%10 == 0 {
				continue
			}
			ops = append(ops, client.AppendOp(typ, event.ExpectAny, event.Event{
				ID: fmt.Sprint(typ, n), Source: "/shop", Type: typ, DataContentType: "application/json",
				Data: fmt.Appendf(nil, `{"order":%d,"code":"%[1]d","shop":{"payment":"paid%[1]d"}}`, n),
			}))
		}
		for batch := range slices.Chunk(ops, 500) {
			must(f.client.Commit(f.t.Context(), batch...))
		}
	}
}

func TestAJoinOnTheDataReadsTheHistoryAFewTimes(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	const orders = 2000
	f.addOrders(orders)
	f.want("create view payments as select data->>'order' n from events where type = 'paid'")
	unpaid := func(on string) string {
		return "select count(*) from events o left join events p on " + on + " where o.type = 'placed' and p.position is null"
	}
	const placed = "(select data->>'order' n from events where type = 'placed')"
	for _, script := range []string{
		unpaid("p.type = 'paid' and p.data->>'order' = o.data->>'order'"),
		unpaid("(o.data->>'order' == p.data->>'order' and p.stream = 'paid')"),
		unpaid("p.type in ('paid', 'refunded') and json_extract(p.data, '$.order') = o.data->>'order'"),
		unpaid("p.type = 'paid' and cast(p.data->>'code' as integer) = o.data->>'order'"),
		unpaid("p.type = 'paid' and p.data->>'order' = o.data->>'order' and p.position > o.position and p._time >= o._time"),
		unpaid("p.type = 'paid' and p.data->>'order' = o.data->>'order' and p.source = o.source"),
		unpaid("coalesce(p.subject, p.id) = o.data->>'$.shop.payment'"),
		unpaid("p.id = o.data->>'$.shop.payment'"),
		unpaid("p.id = 'paid' || (o.data->>'order')"),
		"select 2000 - count(*) from events o, events p where o.type = 'placed' and p.type = 'paid' and o.data->>'order' = p.data->>'order'",
		"select count(*) from events o where type = 'placed' and not exists (select 1 from events where type = 'paid' and data->>'order' = o.data->>'order')",
		"select sum((select max(position) from events p where type = 'paid' and p.data->>'order' = o.data->>'order') is null) from events o where type = 'placed'",
		"with p as (select * from events where type = 'paid') select count(*) from " + placed + " o left join p on p.data->>'order' = n where p.id is null",
		"with p as (select data->>'order' n from events where type = 'paid') select count(*) from " + placed + " left join p using (n) where p.n is null",
		"select count(*) from " + placed + " o left join (select data->>'order' n from events where type = 'paid') p on p.n = o.n where p.n is null",
		"select count(*) from (select 'paid' || (data->>'order') id from events where type = 'placed') left join (select id, type from events where type = 'paid') using (id) where type is null",
		"select count(*) from " + placed + " o left join payments p on p.n = o.n where p.n is null",
		"select count(*) from " + placed + " o where not exists (select 1 from payments where payments.n = o.n)",
		"create table unpaid as " + unpaid("p.type = 'paid' and p.data->>'order' = o.data->>'order'") + "; select * from unpaid",
	} {
		f.want(script, "200")
		if reads, rows := f.db.current.reads, f.db.Rows(); reads > 10 || rows > 4*2*orders {
			t.Fatalf("%s\ngot %d reads with %d rows, want at most 10 reads and 4 times the history", script, reads, rows)
		}
	}
}

// addNamedOrders appends orders that have their number as their stream and subject, and the events of addOrders.
func (f *fixture) addNamedOrders(count int) {
	f.addOrders(count)
	var ops []client.Op
	for n := range count {
		name := fmt.Sprint(n)
		ops = append(ops, client.AppendOp(name, event.ExpectAny, event.Event{ID: name, Source: "/shop", Type: "named", Subject: name}))
	}
	for batch := range slices.Chunk(ops, 500) {
		must(f.client.Commit(f.t.Context(), batch...))
	}
}

func TestAJoinOnAnIndexedNameReadsTheHistoryAFewTimes(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	const orders = 500
	f.addNamedOrders(orders)
	for _, column := range []string{"subject", "stream"} {
		for _, field := range []string{"p.data->>'order'", "(p.data->>'code')"} {
			join := "select count(*) from events o join events p on " + field + " = o." + column + " where o.type = 'named' and p.type = 'paid'"
			for _, script := range []string{
				join,
				"drop view if exists v; create view v as " + join + "; select * from v",
				"select count(o.id) from events p left join events o on o." + column + " = " + field + " where p.type = 'paid'",
				"select count(p.id) from events o left join events p on p.type = 'paid' and o." + column + " = " + field + " where o.type = 'named'",
				"select count(*) from events p where type = 'paid' and exists (select 1 from events where type = 'named' and " + column + " = " + field + ")",
				"select count(*) from events where type = 'named' and " + column + " in (select " + field + " from events p where type = 'paid')",
			} {
				f.want(script, "450")
				if reads, rows := f.db.current.reads, f.db.Rows(); reads > 15 || rows > 4*3*orders {
					t.Fatalf("%s\ngot %d reads with %d rows, want at most 15 reads and 4 times the history", script, reads, rows)
				}
			}
		}
	}
}

func TestAJoinOnStreamsStillFailsOnlyAtItsOwnDeletedEvents(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.addNamedOrders(40)
	must(f.client.PurgeStreams(t.Context(), "35"))
	const join = "select count(*) from generate_series(0, %d) cross join events on stream = %s"
	f.want(fmt.Sprintf(join, 34, "value || ''"), "35")
	f.wantCode(fmt.Sprintf(join, 39, "value || ''"), event.CodeCompacted)
	f.want(fmt.Sprintf(join, 39, "value + 0"), "39")
	f.wantCode(`select count(*) from generate_series(0, 39) cross join events
		on subject = value || '' and position > iif(value < 30, :last - 1 - value % 2, 1)`, event.CodeCompacted)
	f.db.cfg.AllowGaps = true
	f.want(fmt.Sprintf(join, 34, "value || ''"), "35")
}

func TestEqualNumbersHaveOneKey(t *testing.T) {
	z := zone{time.UTC}
	for text, number := range map[string]any{"07": int64(7), " 7.": 7.0, "1e3": int64(1000), "1e999": math.Inf(1), "-Inf": math.Inf(-1)} {
		if a, b := z.keyOf(text), z.keyOf(number); a != b {
			t.Errorf("%q has the key %s, and %v has %s", text, a, number, b)
		}
	}
}

func TestAShortJoinDoesNotKeepALongHistory(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.addOrders(20_000)
	f.want(`select count(*) from generate_series(:last - 2, :last - 1) s
		left join events p on p.position > s.value and p.data->>'order' = s.value - :last + 20000`, "2")
	if rows := f.db.Rows(); rows > 5000 {
		t.Errorf("read %d rows for two lookups at the end of the history", rows)
	}
}

func TestAJoinComputesNoValueThatTheStatementLeavesOut(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.addOrders(20)
	f.add("paid", "paid", `{"order":0,"total":123456789012345678901234567890}`)
	f.add("other", "other", `{"order":123456789012345678901234567890}`)
	f.want(`create view everything as select position, stream, type, data->>'order' n from events;
		create view payments as select data->>'order' n, data->>'total' total from events where type = 'paid'`)
	for _, rest := range []string{
		"join payments p on p.n = o.n",
		"where exists (select 1 from payments p where p.n = o.n)",
		"join everything p on p.n = o.n where p.type = 'paid'",
		"where exists (select 1 from everything p where p.stream in ('paid', 'refunded') and p.n = o.n)",
		"join everything p on p.n = o.n where p.position between 21 and :last - 1",
	} {
		f.want("select count(*) from (select data->>'order' n from events where type = 'placed') o "+rest, "19")
	}
}

func TestAJoinStillChecksItsValues(t *testing.T) {
	f := setup(t, Config{})
	f.addOrders(20)
	f.wantRefusal("select 1 from events o join events p on p.data->>'code' = o.data->>'order'", "greater than every number")
	f.wantRefusal("select 1 from events o join events p on p.data->>'odrer' = o.data->>'order'", "write '$.order'")
	f.wantMistake("select 1 from events where data match 'paid'", "select", "like or glob")
	f.want("create table named as select (select 1 from events p where p.data->>'order' = o.data->>'order') from events o")
	f.want("select count(*) from sqlite_schema where sql like '%edri_key%'", "0")
}

// A copy has the types of the columns, and SQLite joins it without any addition.
func TestRandomJoinsGiveTheRowsOfPlainTables(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{Unchecked: true})
	f.fill()
	for i, value := range []string{`7`, `7.0`, `"7"`, `"07"`, `" 7"`, `7.5`, `"7.5"`, `"a"`, `"A"`, `"a "`, `null`, `true`, `1`, `""`, `[7]`, `9007199254740993`, `"9007199254740993"`, `1e18`} {
		f.add(testNames[i%len(testNames)], "v", `{"v":`+value+`}`)
	}
	f.want(`create table copy as select * from events; create table names(name text collate nocase, padded text collate rtrim, n numeric);
		insert into names values ('A', 'a  ', 7), ('7', '7 ', 7.5), (null, '', 1)`)
	g := generator{rand.New(rand.NewPCG(1, 2))}
	operand := func(table string) string {
		column := table + "." + g.pick("data->>'v'", "data->>'v'", "data->>'n'", "id", "subject", "stream", "revision", "source")
		return g.pick(column, column, column, "cast("+column+g.pick(" as text)", " as numeric)", " as blob)"), "lower("+column+")", column+" + 0", "coalesce("+column+", "+g.pick("7", "o.stream", "p.stream")+")")
	}
	term := func() string {
		outer := g.pick(operand("o"), operand("o"), "x."+g.pick("name", "padded", "n"))
		return g.pick(operand("p")+" = "+outer, outer+" = "+operand("p"), g.pick("p.position > o.position", "p.position < o.position", "p.type = o.type",
			"not "+operand("p")+" = "+outer, "p.revision between 0 and "+operand("p")+" = "+outer, operand("p")+" = "+outer+" collate nocase"))
	}
	var fast int
	for range 60 {
		on := g.pick(term(), term()+g.pick(" and ", " and ", " or ")+term(), "p.type = 'v' and ("+term()+")")
		script := g.pick(
			"select o.position, x.n, p.position from %[1]s o join names x "+g.pick("join", "left join", "full join")+" %[1]s p on "+on+" where o.type = 'v' order by 1, 2, 3",
			"select o.position, x.n, (select p.position from %[1]s p where "+on+" order by p.position desc limit 1) from %[1]s o, names x where o.type = 'v' order by 1, 2")
		check(f.run(fmt.Sprintf(script, "copy")))
		want := f.rows
		if err := f.run(fmt.Sprintf(script, "events")); err != nil || !slices.Equal(f.rows, want) {
			t.Fatalf("%s\ngot %v, error %v\nwant %v", script, f.rows, err, want)
		}
		if f.db.current.keptBytes > 0 {
			fast++
		}
	}
	if fast < 20 {
		t.Errorf("only %d joins have kept their rows", fast)
	}
}

// The inner table is so long that an attempt to keep its rows pauses. Some conditions change meanwhile.
func TestAJoinContinuesItsAttemptToKeepRows(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	const inner = 20_000
	g := generator{rand.New(rand.NewPCG(1, 2))}
	for batch := range inner / 500 {
		var ops []client.Op
		for n := range 500 {
			e := event.Event{ID: fmt.Sprint(batch, "-", n), Source: g.pick("/a", "/b", "/b"), Type: "t", Subject: fmt.Sprint("s", g.IntN(5000))}
			ops = append(ops, client.AppendOp("all", event.ExpectAny, e))
		}
		must(f.client.Commit(t.Context(), ops...))
	}
	f.want("create table copy as select position, subject, source from events; create index by_subject on copy(subject)")
	const join = "select value, position from generate_series(0, 200) cross join %s on subject = 's' || value %s order by 1, 2"
	for i := range 6 {
		more := ""
		if i > 0 {
			more = fmt.Sprintf("and source = iif(value < %d, '/b', '/a')", 5+g.IntN(15))
		}
		check(f.run(fmt.Sprintf(join, "copy", more)))
		want := f.rows
		check(f.run(fmt.Sprintf(join, "events", more)))
		if !slices.Equal(f.rows, want) || f.db.current.keptBytes == 0 {
			t.Fatalf("%s: got %d rows with %d kept bytes, want the %d rows of the copy", more, len(f.rows), f.db.current.keptBytes, len(want))
		}
		if rows := f.db.Rows(); i == 0 && rows > inner+1000 {
			t.Errorf("read %d rows of a table with %d", rows, inner)
		}
	}
}

func TestAJoinKeepsOnlyTheHintThatItsPlanUses(t *testing.T) {
	f := setup(t, Config{})
	f.want("select 1", "1")
	planner := joinPlanner{db: f.db}
	sql := planner.speedUpJoins("select 1 from events o left join events p on p.data->>'order' = o.data->>'order'", nil)
	if !strings.Contains(sql, "p.data match") || strings.Contains(sql, "o.data match") {
		t.Errorf("got %s, want a hint for p and none for o", sql)
	}
}
