package sqldb

import (
	"testing"

	"github.com/edri-io/edri/event"
)

func TestAMisspeltTimeIsNoBound(t *testing.T) {
	f := setup(t, Config{})
	f.addPrices()
	const count = "select count(*) from events where "
	f.wantRefusal(count+"data->>'utc' > '2026-25-03'", "not a time")
	f.wantRefusal(count+"date(time) = '2026-25-03'", "not a time")
	f.wantRefusal(count+"data->>'utc' > '2026-03-01 11'", "not a time")
	f.want(count+"data->>'utc' > '2026-03-01T11'", "1")
	f.want(count+"data->>'utc' between '2026-03' and '2026-04-31'", "2")
}

func TestAPatternRefusesAnAbsentTime(t *testing.T) {
	f := setup(t, Config{})
	must(f.client.Append(t.Context(), "a", event.ExpectAny, event.Event{ID: "x", Source: "/", Type: "t"}))
	f.wantRefusal("select id from events where time like '2%'", "_time")
	f.wantRefusal("select id from events where time glob '2*'", "_time")
	f.want("select id from events where _time like '2%'", "x")
}

func TestASubquerysCollationLosesNoRow(t *testing.T) {
	f := setup(t, Config{})
	must(f.client.Append(t.Context(), "x", event.ExpectAny, event.Event{ID: "x", Source: "/", Type: "x"}))
	for _, column := range []string{"id", "type", "stream"} {
		f.want("select id from events where "+column+" in (select upper('x') collate nocase)", "x")
	}
}
