package gateway_test

import (
	"bufio"
	"context"
	"io"
	"net/http"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// listen opens a stream of events, and returns a function that waits for a line with a text.
func (s *shop) listen(t *testing.T, path string, headers ...string) (await func(text string)) {
	t.Helper()
	lines := bufio.NewScanner(s.openStream(t, path, headers...))
	return func(text string) {
		t.Helper()
		for lines.Scan() {
			if strings.Contains(lines.Text(), text) {
				return
			}
		}
		t.Errorf("GET %s: the stream ended before %q: %v", path, text, lines.Err())
	}
}

// openStream returns the body of an event stream, which fails after 40 s.
func (s *shop) openStream(t *testing.T, path string, headers ...string) io.Reader {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 40*time.Second)
	t.Cleanup(cancel)
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, s.url+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept", "text/event-stream")
	r.Header.Set("Accept-Encoding", "gzip")
	for i := 0; i < len(headers); i += 2 {
		r.Header.Set(headers[i], headers[i+1])
	}
	response, err := http.DefaultTransport.RoundTrip(r)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = response.Body.Close() })
	if kind := response.Header.Get("Content-Type"); response.StatusCode != 200 || !strings.HasPrefix(kind, "text/event-stream") {
		t.Fatalf("GET %s: got status %d, type %q", path, response.StatusCode, kind)
	}
	return response.Body
}

func eventStream(t *testing.T, s *shop) {
	await := s.listen(t, "/orders/live/events")
	await("") // the greeting: it follows from now on
	s.do(t, "POST", "/orders/other/seen", "by=bob").want(t, 202)
	s.do(t, "POST", "/orders/live/seen", "by=ann").want(t, 202)
	await(`"by":"ann"`)
	s.do(t, "GET", "/orders/a%2Fb/events", "").want(t, 422)
}

func liveBlocks(t *testing.T, s *shop) {
	ann, bob := []string{"Cookie", "session=ann"}, []string{"Cookie", "session=bob"}
	page := s.do(t, "GET", "/board/1", "", ann...)
	page.want(t, 200, `<p data-live="order"></p>`, "0 seen by ann", `<script defer src="/_edri/edri.js"`)
	last := regexp.MustCompile(`data-last="([^"]+)"`).FindStringSubmatch(page.text)
	if last == nil {
		t.Fatalf("the page has no place: %s", page.text)
	}
	s.do(t, "GET", "/_edri/edri.js", "").want(t, 200, "EventSource")
	s.do(t, "GET", "/board/1?last="+last[1], "", "Accept", "text/event-stream").want(t, 303) // the guard
	// Changes between the page and its stream are not lost.
	if _, err := s.cluster.Bucket("shop").Put(t.Context(), "boards/1", []byte(`{"items":"<tea>"}`), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	forAnn, forBob := s.listen(t, "/board/1?last="+last[1], ann...), s.listen(t, "/board/1?last="+last[1], bob...)
	forAnn(`lt;tea`)
	forBob(`lt;tea`)
	if _, err := s.cluster.Append(t.Context(), "board/1", event.ExpectAny, event.Event{Source: "/shop", Type: "board.seen"}); err != nil {
		t.Fatal(err)
	}
	forAnn("1 seen by ann")
	forBob("1 seen by bob")
}

// A block is the same for all, so that each browser makes the keys of its forms.
func blocksWithForms(t *testing.T, s *shop) {
	s.do(t, "GET", "/ship/1", "", browser...).want(t, 200, `<form method="post" action="/orders"><input type="hidden" name="Idempotency-Key" value="`)
	s.listen(t, "/ship/1")(`name=\"Idempotency-Key\" value=\"\"`)
}

// Two users see different blocks if the fields that the guard gives them differ, texts or not.
func blocksOfUsers(t *testing.T, s *shop) {
	ann, bob := s.listen(t, "/rights", "Cookie", "session=ann"), s.listen(t, "/rights", "Cookie", "session=bob")
	ann("for {&#34;rights&#34;:[&#34;staff&#34;]}")
	bob("for {&#34;rights&#34;:[&#34;guests&#34;]}")
}

// The response to a request changes with a key that the route names.
func liveResponse(t *testing.T, s *shop) {
	await := s.listen(t, "/costs")
	await("") // the greeting: it follows from now on
	for _, price := range []string{"1", "2"} {
		if _, err := s.cluster.Bucket("shop").Put(t.Context(), "prices/tea", []byte(price), client.PutOptions{}); err != nil {
			t.Fatal(err)
		}
		await("asked ")
	}
}

// The browser loads the page again, and so learns that it is gone.
func deletedPage(t *testing.T, s *shop) {
	if _, err := s.cluster.Bucket("shop").Put(t.Context(), "ships/sunk", []byte(`{"items":"gold"}`), client.PutOptions{}); err != nil {
		t.Fatal(err)
	}
	await := s.listen(t, "/needed/sunk")
	await("gold")
	if _, err := s.cluster.Bucket("shop").Delete(t.Context(), "ships/sunk", client.DeleteOptions{}); err != nil {
		t.Fatal(err)
	}
	await("event: reset")
}
