package api

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/api/internal/cloudevents"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

func serveData(t *testing.T, data ...string) *fixture {
	t.Parallel()
	f := serve(t, Config{})
	for i, text := range data {
		e := testEvent(fmt.Sprint(i))
		e.Data = []byte(text)
		if _, err := f.client.Append(testContext(t), "s", event.ExpectAny, e); err != nil {
			t.Fatal(err)
		}
	}
	return f
}

// page reads a page, and moves the query's cursor. The warnings are without their advice.
func (f *fixture) page(q *client.Query) (warnings []string) {
	r := f.client.OpenRead(testContext(f.t), *q)
	defer r.Close()
	r.OnWarning(func(warning string) { f.t.Errorf("got a warning of a gap: %s", warning) })
	r.OnWhereWarnings(func(list []string) {
		for _, warning := range list {
			warnings = append(warnings, strings.Split(warning, ";")[0])
		}
	})
	for r.Next() {
	}
	if r.Err() != nil {
		f.t.Fatal(r.Err())
	}
	q.Cursor = r.Cursor()
	return warnings
}

func TestWarningsAddUpOverThePagesOfARead(t *testing.T) {
	f := serveData(t, `{"early":0,"a":"x"}`, `{"a":2}`, `{"a":3}`, `{"a":"y"}`, `{"late":0}`)
	q := client.Query{Stream: "s", Where: `data.a > 1 or data.early = 1 or data.late = 1 or data.typo = 1`, Limit: 1}
	for i, want := range [][]string{
		{`where: data.a could not be compared in 1 event, such as "x" at position 1`},
		nil,
		{`where: no event has data.typo (5 events searched)`, `where: data.a could not be compared in 2 events, such as "y" at position 4`},
		nil,
	} {
		if got := f.page(&q); !slices.Equal(got, want) {
			t.Errorf("page %d: got %q, want %q", i+1, got, want)
		}
	}
}

func TestEachFormOfAReadWarns(t *testing.T) {
	f := serveData(t, `{}`)
	const where, want = "where=data.typo%3D1", "no event has data.typo"
	for _, accept := range []string{cloudevents.MediaBatch, cloudevents.MediaNDJSON} {
		request, _ := http.NewRequestWithContext(testContext(t), http.MethodGet, f.url+"/v1/events?"+where, nil)
		request.Header.Set("Accept", accept)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, response.Body) // else the trailer is missing
		response.Body.Close()
		if got := response.Header.Get(cloudevents.WhereWarningHeader) + response.Trailer.Get(cloudevents.WhereWarningHeader); !strings.Contains(got, want) {
			t.Errorf("%s: got %q", accept, got)
		}
	}
	stream := f.follow("&"+where, "Accept", "text/event-stream")
	for !strings.Contains(stream.line(), want) {
	}
}
