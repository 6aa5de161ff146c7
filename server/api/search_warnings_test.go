package api

import (
	"fmt"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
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
	f := serveData(t, `{"early":0,"a":"$1"}`, `{"a":2}`, `{"a":3}`, `{"a":"$2"}`, `{"late":0}`)
	q := client.Query{Stream: "s", Where: `data.a > 1 or data.early = 1 or data.late = 1 or data.typo = 1`, Limit: 1, LenientWhere: true}
	for i, want := range [][]string{
		{`where: data.a could not be compared in 1 event, such as "$1" at position 1`},
		nil,
		{`where: no event has data.typo (5 events searched)`, `where: data.a could not be compared in 2 events, such as "$2" at position 4`},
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

func TestEachFormOfAReadRefusesAWhereThatMisreads(t *testing.T) {
	f := serveData(t, `{"total":7}`, `{"total":"7.00"}`)
	get := func(accept, parameters, where string) (int, string) {
		request, _ := http.NewRequestWithContext(testContext(t), http.MethodGet, f.url+"/v1/events?"+parameters+"where="+url.QueryEscape(where), nil)
		request.Header.Set("Accept", accept)
		response, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		defer response.Body.Close()
		if response.StatusCode == http.StatusOK {
			return response.StatusCode, ""
		}
		body, _ := io.ReadAll(response.Body) // a cut body fails the test
		return response.StatusCode, string(body)
	}
	for where, want := range map[string]string{"data.total = 7": "7.00", "data.Total != 7": "write data.total"} {
		for _, form := range [][2]string{
			{cloudevents.MediaBatch, ""}, {cloudevents.MediaNDJSON, ""}, {cloudevents.MediaNDJSON, "follow=true&from=3&"}, {"text/event-stream", "follow=true&"},
		} {
			if status, body := get(form[0], form[1], where); status != http.StatusBadRequest || !strings.Contains(body, want) {
				t.Errorf("%s as %q: got %d %s", where, form, status, body)
			}
			if status, body := get(form[0], form[1], "unchecked("+where+")"); status != http.StatusOK {
				t.Errorf("unchecked %s as %q: got %d %s", where, form, status, body)
			}
		}
		q := client.Query{Where: where}
		for _, r := range []*client.Reader{f.client.OpenRead(testContext(t), q), f.client.OpenTail(testContext(t), q)} {
			if r.Next() || event.CodeOf(r.Err()) != event.CodeInvalid {
				t.Errorf("%s: got an event or %v, want a refusal", where, r.Err())
			}
			r.Close()
		}
	}
}

func TestALaterEventStopsNoTail(t *testing.T) {
	f := serveData(t, `{"total":7}`)
	q := client.Query{Where: "data.total = 7"}
	r := f.client.OpenTail(testContext(t), q)
	defer r.Close()
	r.OnWhereWarnings(func([]string) {})
	if !r.Next() {
		t.Fatal(r.Err())
	}
	q.Cursor = r.Cursor()
	for i, data := range []string{`{"total":"7.00"}`, `{"total":7}`} {
		e := testEvent(fmt.Sprint("later", i))
		e.Data = []byte(data)
		if _, err := f.client.Append(testContext(t), "s", event.ExpectAny, e); err != nil {
			t.Fatal(err)
		}
	}
	resumed := f.client.OpenTail(testContext(t), q)
	defer resumed.Close()
	for _, r := range []*client.Reader{r, resumed} {
		if !r.Next() || r.Event().Position != 3 {
			t.Errorf("got position %d and %v, want 3", r.Event().Position, r.Err())
		}
	}
}
