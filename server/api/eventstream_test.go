package api

import (
	"bufio"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/sse"
	"github.com/edri-io/edri/server/api/internal/cloudevents"
)

// following is an open GET /v1/events?follow=true.
type following struct {
	t    *testing.T
	body *bufio.Reader
	id   string // the last of an event stream
}

// follow begins to follow. header has names and values in turn.
func (f *fixture) follow(query string, header ...string) *following {
	f.t.Helper()
	r, err := http.NewRequestWithContext(testContext(f.t), http.MethodGet, f.url+"/v1/events?follow=true"+query, nil)
	if err != nil {
		f.t.Fatal(err)
	}
	for i := 0; i < len(header); i += 2 {
		r.Header.Set(header[i], header[i+1])
	}
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		f.t.Fatal(err)
	}
	f.t.Cleanup(func() { _ = response.Body.Close() })
	if got := response.Header.Get("Content-Type"); response.StatusCode != http.StatusOK || got != r.Header.Get("Accept") {
		f.t.Fatalf("%s: got %s as %s", query, response.Status, got)
	}
	return &following{t: f.t, body: bufio.NewReader(response.Body)}
}

func (f *following) line() string {
	f.t.Helper()
	line, err := f.body.ReadString('\n')
	if err != nil {
		f.t.Fatalf("the answer ended: %v", err)
	}
	line = strings.TrimSuffix(line, "\n")
	if id, ok := strings.CutPrefix(line, "id: "); ok {
		f.id = id
	}
	return line
}

// upTo returns the positions of the events, and the reasons of the resets, up to the message with an id.
func (f *following) upTo(id string) string {
	f.t.Helper()
	var got []string
	for line := f.line(); line != "" || f.id != id; line = f.line() {
		if data, ok := strings.CutPrefix(line, "data: "); ok && data[0] == '{' {
			p := decodeJSON[event.Recorded](f.t, data).Position
			if got = append(got, p.String()); f.id != idOf(p) {
				f.t.Errorf("position %d has the id %s", p, f.id)
			}
		} else if ok {
			got = append(got, data)
		}
	}
	return strings.Join(got, " ")
}

func idOf(p event.Position) string { return fmt.Sprintf("%s-%d", testEpoch, p) }

func TestServerSentEventsResumeAfterTheLastID(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	t.Run("by the handler", func(t *testing.T) { resumeAfterTheLastID(t, serve(t, Config{})) })
	t.Run("parked", func(t *testing.T) { resumeAfterTheLastID(t, serve(t, Config{Lifetime: t.Context()})) })
}

func resumeAfterTheLastID(t *testing.T, f *fixture) {
	f.fill(5)
	f.node.retain(3)
	cases := []struct{ query, last, want string }{
		{"", "", "3 4 5 6 7"},
		{"&from=1", idOf(4), "5 6 7"},
		{"&last=" + idOf(3), "", "4 5 6 7"},
		{"&last=" + idOf(3), idOf(5), "6 7"},
		{"&from=7", idOf(6), "7"},
		{"&stream=quiet", "", ""}, // its id moves on all the same
		{"", idOf(2), "3 4 5 6 7"},
		{"", idOf(1), "compacted 6 7"},
		{"", idOf(99), "invalid 6 7"},
		{"", "17", "invalid 6 7"},
		{"", strings.Repeat("0a", 16) + "-4", "epoch_changed 6 7"},
	}
	var open []*following
	for _, c := range cases {
		open = append(open, f.follow(c.query, "Accept", sse.MediaType, "Last-Event-ID", c.last))
	}
	if _, err := f.client.Commit(testContext(t), client.AppendOp("s", event.ExpectAny, testEvent("6")), client.AppendOp("s", event.ExpectAny, testEvent("7"))); err != nil {
		t.Fatal(err)
	}
	for i, c := range cases {
		if got := open[i].upTo(idOf(7)); got != c.want {
			t.Errorf("%q after %q: got %q, want %q", c.query, c.last, got, c.want)
		}
	}
	for query, want := range map[string]int{"limit=1": 400, "to=9": 400, "last=17": 400, "reverse=true": 400, "cursors=true": 400, "from=1": 410} {
		if response, body := f.do(http.MethodGet, "/v1/events?follow=true&"+query, map[string]string{"Accept": sse.MediaType}, ""); response.StatusCode != want {
			t.Errorf("%s: got %d %s, want %d", query, response.StatusCode, body, want)
		}
	}
}

func TestABrowserIsToldToComeBackToANodeThatIsUnavailable(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.url = listen(t, Identify(&granted{outdated: true}, nil, f.service.handler()))
	body, err := io.ReadAll(f.follow("", "Accept", sse.MediaType).body)
	if got := string(body); err != nil || !strings.HasPrefix(got, "retry: ") || strings.Contains(got, "id:") {
		t.Errorf("got %q, %v; want a retry that keeps the browser's id", got, err)
	}
}

func TestFollowingEndsWithTheToken(t *testing.T) {
	t.Parallel()
	f, rights := guarded(t)
	rights.set("ann", core.Right{Verb: core.Read, Object: core.Streams, Name: "*"})
	lines := f.follow("", "Accept", cloudevents.MediaNDJSON, "Authorization", "Bearer ann")
	events := f.follow("", "Accept", sse.MediaType, "Authorization", "Bearer ann")
	rights.forget("ann")
	if _, err := io.ReadAll(lines.body); err != io.ErrUnexpectedEOF {
		t.Errorf("the lines ended with %v", err)
	}
	if _, err := io.ReadAll(events.body); err != nil {
		t.Errorf("the events ended with %v", err)
	}
}

func TestLinesHaveCursorsIfAsked(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(3)
	_, plain := f.do(http.MethodGet, "/v1/events?limit=2", nil, "")
	response, body := f.do(http.MethodGet, "/v1/events?limit=2&cursors=true", nil, "")
	cursor := response.Trailer.Get(cloudevents.CursorHeader)
	if want := plain + `{"cursor":"` + cursor + "\"}\n"; body != want {
		t.Errorf("got %s, want %s", body, want)
	}
	tail := f.follow("&cursors=true&cursor="+cursor, "Accept", cloudevents.MediaNDJSON)
	for _, want := range []string{`"edriposition":"3"`, `{"cursor":`, `{"cursor":`} { // the last while it is idle
		if got := tail.line(); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
