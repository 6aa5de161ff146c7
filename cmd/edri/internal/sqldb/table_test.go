package sqldb

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/workflows"
)

var testNames = []string{"a", "A", "ab", "a/1", "ä", "7", "07", "a*", `a"\`}

func (f *fixture) fill() {
	ctx := f.t.Context()
	for _, name := range []string{"a", "ab"} {
		must(f.client.CreateBucket(ctx, name, client.BucketConfig{}))
		check(f.client.Define(ctx, workflows.Definition{Name: name, Version: 1}))
	}
	for i, name := range testNames {
		other := testNames[i%2*2]
		f.add(name, other, fmt.Sprintf(`{"n":%d}`, i))
		e := event.Event{ID: name, Source: other, Type: name, Subject: name, Extensions: map[string]event.Value{event.AttrCorrelation: event.String(name)}}
		must(f.client.Append(ctx, other, event.ExpectAny, e))
		must(f.client.Bucket(other).Put(ctx, name, []byte(name), client.PutOptions{}))
		_, _, err := f.client.StartRun(ctx, workflows.Start{ID: name, Type: other})
		check(err)
	}
	check(f.client.TerminateRun(ctx, client.RunID{ID: "a"}, "test"))
}

func TestTheNodeSelectsTheRows(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.fill()
	for from, want := range map[string]int64{
		"events where stream = 'a/1'": 1, "events where stream in ('7', '07')": 2, "events where type glob 'a/*'": 1,
		"events where correlation = 'ä' and source = 'a'": 1, "events where position > 3 and position < 6": 2,
		"events where stamp < '2020-01-01'": 0, "events order by position desc limit 1": 1, "events('data.n > 6')": 2,
		"keys where bucket = 'ab'": 4, "keys where key = '7'": 1, "keys where key glob 'a/*'": 1,
		"runs where id = '7'": 1, "runs where status = 'terminated'": 1, `runs('id = "a" or id = "A"') where type = 'ab'`: 1,
	} {
		if err := f.run("select * from " + from); err != nil || f.db.Rows() != want || int64(len(f.rows)) != want {
			t.Errorf("%s: read %d rows for %d results, error %v; want %d", from, f.db.Rows(), len(f.rows), err, want)
		}
	}
}

func TestAPositionIsLessThanATextThatOnlyGoReadsAsANumber(t *testing.T) {
	f := setup(t, Config{Unchecked: true})
	f.add("s", "t", "{}")
	for _, text := range []string{"0_0", "0x0p0", "-inf", "nan"} {
		if err := f.run("select 1 from events where stream = 's' and position < '" + text + "'"); err != nil || len(f.rows) != 1 {
			t.Errorf("%s: got %d rows and %v, want 1 row", text, len(f.rows), err)
		}
	}
}

type generator struct{ *rand.Rand }

func (g generator) pick(options ...string) string { return options[g.IntN(len(options))] }

func (g generator) value(column string) string {
	n := fmt.Sprint(g.IntN(45) - 2)
	switch {
	case column == "stamp":
		return g.pick("(select stamp from copy_events where position = "+n+")", g.pick("'1960-01-01'", "'2020-01-01'", "'9999-01-01'", "''"))
	case g.IntN(4) == 0:
		return g.pick("null", "''", "7", "cast(7 as integer)", "x'61'", "char(97, 10)", "cast(x'ff' as text)", "hex(zeroblob(999))", "1e300", "'0x1p2'", "'nan'")
	case column == "position":
		return g.pick(n, n, n+".5", "'"+n+"'")
	case column == "status":
		return g.pick("'running'", "'terminated'", "'paused'")
	}
	return "'" + g.pick(testNames...) + "'"
}

func (g generator) condition(columns []string, depth int) string {
	if depth > 0 && g.IntN(3) > 0 {
		return "(" + g.condition(columns, depth-1) + g.pick(" and ", " or ", " or ", " and not ") + g.condition(columns, depth-1) + ")"
	}
	column := g.pick(columns...)
	value := g.value(column)
	return "x." + column + g.pick(
		" = "+value, " = "+value, " = "+value+" collate nocase", " in ("+value+", "+g.value(column)+")",
		g.pick(" < ", " <= ", " > ", " >= ")+value, " between "+value+" and "+g.value(column),
		g.pick(" glob ", " like ")+g.pick("'a*'", "'a?'", "'[aA]*'", "'*'", "'a%'", "'ä*'", "'7'"),
	)
}

func TestRandomStatementsGiveTheRowsOfPlainTables(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{Unchecked: true})
	f.fill()
	f.want(`create table copy_events as select * from events; create table copy_keys as select * from keys;
		create table copy_runs as select * from runs; create table copy_filtered as select * from events where data->>'n' > 2`)
	ofEvents := strings.Fields("position position stamp stream type id source subject correlation")
	tables := []struct {
		name, copied, order string
		columns             []string
	}{
		{"events", "copy_events", "x.position", ofEvents},
		{"events('data.n > 2')", "copy_filtered", "x.position", ofEvents},
		{"keys", "copy_keys", "x.revision", []string{"bucket", "key"}},
		{"runs", "copy_runs", "x.number", []string{"id", "type", "status"}},
	}
	count := 200
	if os.Getenv("EDRI_SOAK") != "" {
		count = 20_000
	}
	g := generator{rand.New(rand.NewPCG(1, 2))}
	for range count {
		table := tables[g.IntN(len(tables))]
		join := g.pick("", "", "", " join copy_keys k on k.revision < 15 and k.key = x."+table.columns[len(table.columns)-2])
		start := "select " + table.order + " from "
		rest := " x" + join + " where " + g.condition(table.columns, 2) + " order by 1" + g.pick("", " desc") + g.pick("", "", " limit 2 offset 1")
		check(f.run(start + table.copied + rest))
		want := f.rows
		if err := f.run(start + table.name + rest); err != nil || !slices.Equal(f.rows, want) {
			t.Fatalf("%s\ngot %v, error %v\nwant %v", start+table.name+rest, f.rows, err, want)
		}
	}
}

func TestATypeThatLooksLikeAPatternIsComparedAsText(t *testing.T) {
	slow.Test(t)
	f := setup(t, Config{})
	f.fill()
	if err := f.run("select position from events where type = 'a*'"); err != nil || len(f.rows) != 1 {
		t.Errorf("got the rows %v and the error %v, want one row", f.rows, err)
	}
}
