package sqldb

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/cmd/edri/internal/eventrow"
	"github.com/edri-io/edri/event"
)

func (g generator) event(n int) event.Event {
	e := event.Event{
		ID: fmt.Sprint(n), Source: g.pick("/a", "/b"), Type: g.pick("a", "b"), Subject: g.pick("", "s"),
		DataContentType: g.pick("", "application/json", "text/plain"), Data: []byte(g.json(2)),
	}
	if g.IntN(4) == 0 {
		e.Data = nil
	}
	if g.IntN(2) == 0 {
		e.Time = time.Unix(g.Int64N(2e9), g.Int64N(1e9))
	}
	if g.IntN(2) == 0 {
		e.Extensions = map[string]event.Value{g.pick(event.AttrCorrelation, "region"): event.String(g.pick("x", "y"))}
	}
	return e
}

// The events fill several batches, and each is held until the read has ended.
func TestEncodedEventsHaveTheColumnsOfDecodedEvents(t *testing.T) {
	f := setup(t, Config{})
	g := generator{rand.New(rand.NewPCG(1, 2))}
	for batch := range 5 {
		var ops []client.Op
		for n := range 500 {
			ops = append(ops, client.AppendOp(g.pick("p", "q"), event.ExpectAny, g.event(500*batch+n)))
		}
		must(f.client.Commit(t.Context(), ops...))
	}
	var rows []encodedEvent
	r := f.client.OpenRead(t.Context(), client.Query{})
	for batch := r.NextEncoded(); len(batch) > 0; batch = r.NextEncoded() {
		for _, encoded := range batch {
			rows = append(rows, encoded)
		}
	}
	var events []event.Recorded
	for e, err := range f.client.Read(t.Context(), client.Query{}) {
		events = append(events, must(e, err))
	}
	if r.Err() != nil || len(rows) != len(events) || len(rows) < 2500 {
		t.Fatalf("got %d encoded events and error %v, want %d", len(rows), r.Err(), len(events))
	}
	columns := eventsTable(new(scans), new(documents)).columns
	utc := zone{time.UTC}
	for n := range 4 * len(rows) {
		i := min(n/4+g.IntN(6), len(rows)-1) // some rows are still remembered
		for name, want := range columnsOf(&events[i]) {
			for _, column := range columns {
				if column.name != name {
					continue
				}
				if got := utc.sqlValue(column.value(&rows[i])); !reflect.DeepEqual(got, utc.sqlValue(want)) {
					t.Fatalf("%s of %+v: got %v, want %v", name, events[i], got, want)
				}
			}
		}
	}
}

func columnsOf(e *event.Recorded) map[string]any {
	data, other := eventrow.Data(e)
	columns := map[string]any{
		"position": int64(e.Position), "stream": e.Stream, "revision": int64(e.Revision), "type": e.Type, "id": e.ID,
		"source": e.Source, "subject": e.Subject, "correlation": eventrow.Correlation(e), "actor": e.Actor,
		"cause": unlessZero(uint64(e.Cause)), "time": e.Time, "stamp": e.Stamp, timeOrStamp: e.Time,
		"extensions": rawText(eventrow.Extensions(e)), "data": rawText(data), "bytes": other,
	}
	if e.Time.IsZero() {
		columns[timeOrStamp] = e.Stamp
	}
	return columns
}

func TestAScanRefusesADamagedEvent(t *testing.T) {
	for _, encoded := range []string{"", "\x08", "\x08\x01"} {
		if _, err := new(scans).scan([]byte(encoded)); event.CodeOf(err) != event.CodeInternal {
			t.Errorf("%q: got %v, want an internal error", encoded, err)
		}
	}
}
