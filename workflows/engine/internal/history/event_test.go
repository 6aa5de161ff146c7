package history

import (
	"bytes"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/workflows/engine/internal/rows"
)

// An event encoded by hand must equal the same event encoded by package event.
func TestHistoryEventIsEncodedAsAnyOther(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		text := rapid.StringMatching(`[a-zé "\\]{1,80}`)
		r := &rows.Run{Number: rapid.Uint64().Draw(t, "number"), Events: rapid.Uint64().Draw(t, "events")}
		r.ID, r.Type = []byte(text.Draw(t, "id")), []byte(text.Draw(t, "type"))
		if rapid.Bool().Draw(t, "correlated") {
			r.Correlation = []byte(strings.Repeat("c", rapid.IntRange(1, 255).Draw(t, "correlation")))
		}
		at := rapid.Int64Range(0, 1<<62).Draw(t, "at")
		var data []byte
		if rapid.Bool().Draw(t, "has data") {
			data = []byte(`{"a":"` + text.Draw(t, "data") + `"}`)
		}
		got := EncodeEvent(r, rapid.Uint64Range(0, 3).Draw(t, "again"), "step.completed", at, data, nil)
		e, err := event.DecodeEvent(got)
		if err != nil {
			t.Fatal(err)
		}
		if !bytes.Equal(event.AppendEvent(nil, &e), got) {
			t.Fatalf("%x is not encoded as %+v", got, e)
		}
		if e.Subject != string(r.ID) || !e.Time.Equal(time.Unix(0, at)) || !bytes.Equal(e.Data, data) ||
			e.Extensions[event.AttrCorrelation].String() != string(r.Correlated()) || e.Type != "edri.workflow.step.completed" {
			t.Fatalf("the event is %+v", e)
		}
	})
}
