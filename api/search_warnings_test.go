package api

import (
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"

	"connectrpc.com/connect"

	"github.com/edri-io/edri/api/edriv1"
	"github.com/edri-io/edri/api/internal/cloudevents"
	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/feature"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/log"
)

func serveData(t *testing.T, level uint32, data ...string) *fixture {
	t.Parallel()
	f := serve(t, Config{})
	f.node.apply(core.FeatureCommit(level, 0))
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
	f := serveData(t, feature.WhereFindings, `{"early":0,"a":"x"}`, `{"a":2}`, `{"a":3}`, `{"a":"y"}`, `{"late":0}`)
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

func TestOlderNodesCanReadTheCursorsOfAMixedCluster(t *testing.T) {
	f := serveData(t, feature.Where, `{}`)
	q := client.Query{Where: `data.typo = 1`}
	warnings := f.page(&q)
	if _, err := log.ParseCursor(q.Cursor, testEpoch); err != nil || len(warnings) != 1 {
		t.Errorf("got %v and the warnings %q", err, warnings)
	}
}

func TestEachFormOfAReadWarns(t *testing.T) {
	f := serveData(t, feature.WhereFindings, `{}`)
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

func TestTheExportOfAnOlderCommandLineStaysStrict(t *testing.T) {
	f := serveData(t, feature.WhereConverts, `"7"`)
	events := connect.NewClient[edriv1.ReadRequest, edriv1.ReadResponse](http.DefaultClient, f.url+rpcnames.EventsReadProcedure)
	for isExport, want := range map[bool]int{true: 0, false: 1} {
		stream, err := events.CallServerStream(testContext(t), connect.NewRequest(&edriv1.ReadRequest{
			Where: "data > 1", From: 1, Epoch: testEpoch[:], Consistency: edriv1.Consistency_CONSISTENCY_LINEARIZABLE, Progress: isExport,
		}))
		if err != nil || !stream.Receive() {
			t.Fatalf("got no answer: %v", err)
		}
		if got := stream.Msg(); len(got.Events) != want || got.Warning != "" {
			t.Errorf("export %t: got %v, want %d events and no gap", isExport, got, want)
		}
		stream.Close()
	}
}
