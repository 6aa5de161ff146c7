package export

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/parquet-go/parquet-go"

	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/integration/outside"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
)

// oddEvents exports events whose values are easily changed on the way. oddRows are the values.
func oddEvents(t *testing.T) lake {
	l := setup(t)
	for _, e := range []event.Event{
		{ID: "exact", Data: []byte(`[9007199254740993, 70.50, "\ud800"]`), Time: time.Unix(0, 0), Subject: "ä"},
		{ID: "binary", Data: []byte{0xff, 0}, DataContentType: "image/png", Time: time.Date(9999, 1, 1, 0, 0, 0, 1999, time.UTC)},
		{ID: "text", Data: []byte("12"), DataContentType: "text/plain"},
		{ID: "empty", Data: []byte{}, DataContentType: "text/plain"},
		{ID: "none", Extensions: map[string]event.Value{event.AttrCorrelation: event.String("c")}},
	} {
		e.Source = "/shop"
		e.Type = "odd"
		must(l.Append(l.ctx, "odd/1", event.ExpectAny, e))
	}
	l.wantExport(Config{}, nil)
	return l
}

const oddRows = `1|exact|ä|-|0|-|[9007199254740993, 70.50, "\ud800"]|-
2|binary|-|-|253370764800000001|{"datacontenttype":"image/png"}|-|FF00
3|text|-|-|-|{"datacontenttype":"text/plain"}|-|3132
4|empty|-|-|-|{"datacontenttype":"text/plain"}|-|
5|none|-|c|-|{"correlationid":"c"}|-|-`

func selectOdd(micros, from string) string {
	query := "select concat_ws('|'"
	for _, value := range []string{"position", "id", "subject", "correlation", micros + "(time)", "extensions", "data", "hex(bytes)"} {
		query += ", coalesce(cast(" + value + " as string), '-')"
	}
	return query + ") from " + from + " where stream = 'odd/1' and type = 'odd' and source = '/shop' and revision = position" +
		" and actor is null and cause is null and day = date '1970-01-01' + cast(floor(" + micros + "(stamp) / 864e8) as int) order by position"
}

func TestDuckDBReadsTheFiles(t *testing.T) {
	slow.Test(t)
	duckdb := outside.Program(t, "duckdb")
	files := "'" + oddEvents(t).dir + "/*/*.parquet'"
	query := "select column_name from (describe from " + files + "); " + selectOdd("epoch_us", files)
	got, err := exec.Command(duckdb, append(outside.DuckDBFlags(), "-list", "-noheader", "-c", query)...).CombinedOutput()
	want := strings.Join(eventrow.Names, "\n") + "\nday\n" + oddRows + "\n"
	if err != nil || string(got) != want {
		t.Errorf("%v\n%s\nwant\n%s", err, got, want)
	}
}

func TestDamagedJSONGoesToTheColumnBytes(t *testing.T) {
	t.Parallel()
	for _, damaged := range []string{`{"a":`, "\"\xff\""} {
		values := newRow(&event.Recorded{Event: event.Event{Data: []byte(damaged)}}).values
		data, bytes := values[len(values)-2], values[len(values)-1]
		if !data.IsNull() || string(bytes.ByteArray()) != damaged {
			t.Errorf("%q: data %v, bytes %v", damaged, data, bytes)
		}
	}
}

func TestAFullRowGroupLeavesTheMemory(t *testing.T) {
	t.Parallel()
	s := must(newSpool())
	defer s.local.Close()
	e := event.Recorded{Event: event.Event{DataContentType: "image/png", Data: make([]byte, 1<<20)}}
	for range rowGroupBytes>>20 + 1 {
		check(s.add(&e))
	}
	size := must(s.finish())
	groups := len(must(parquet.OpenFile(s.local, size)).RowGroups())
	if groups != 2 || size > 1<<20 {
		t.Errorf("%d row groups in %d bytes, want 2 without a copy of the data in their statistics", groups, size)
	}
}
