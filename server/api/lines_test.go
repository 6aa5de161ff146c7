package api

import (
	"bufio"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/server/api/internal/cloudevents"
	"github.com/edri-io/edri/server/api/internal/reading"
)

func TestOnlyTheLastCursorSaysEnd(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(reading.BatchEvents + 1)
	for query, want := range map[string]string{
		"": "[false true]", "&reverse=true": "[false true]", "&limit=2": "[true]", "&stream=none": "[true]", "&follow=true&limit=1": "[true]",
	} {
		response, body := f.do(http.MethodGet, "/v1/events?cursors=true"+query, map[string]string{cloudevents.MarkEndHeader: "true"}, "")
		var ends []any
		for line := range strings.Lines(body) {
			var members map[string]any
			if err := json.Unmarshal([]byte(line), &members); err != nil {
				t.Fatal(err)
			}
			if members["specversion"] == nil {
				ends = append(ends, members["end"])
			}
		}
		if got := fmt.Sprint(ends); got != want || response.Header.Get("X-Accel-Buffering") != "no" {
			t.Errorf("%q: got ends %s, want %s; header %v", query, got, want, response.Header)
		}
	}
}

func TestStreamingProceduresAskProxiesNotToBuffer(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	response, _ := f.do(http.MethodPost, "/edri.v1.Events/Read", map[string]string{"Content-Type": "application/connect+json"}, "\x00\x00\x00\x00\x02{}")
	if got := response.Header.Get("X-Accel-Buffering"); got != "no" {
		t.Errorf("got %q, want no", got)
	}
}

// flushes keeps what a caller would have got if the node had died after each flush.
type flushes struct {
	*httptest.ResponseRecorder
	got []string
}

func (f *flushes) Flush() { f.got = append(f.got, f.Body.String()) }

func TestACutAnswerInHTTP10EndsWithinALine(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(2*reading.BatchEvents + 1)
	for _, path := range []string{"/v1/events", "/v1/events?cursors=true"} {
		r := httptest.NewRequest(http.MethodGet, path, nil)
		r.ProtoMinor = 0
		w := &flushes{ResponseRecorder: httptest.NewRecorder()}
		f.service.handler().ServeHTTP(w, r)
		if len(w.got) != 3 {
			t.Fatalf("%s: got %d flushes, want 3: %.200s", path, len(w.got), w.Body)
		}
		for _, part := range w.got[:2] {
			if last := part[strings.LastIndex(part, "\n")+1:]; last == "" || json.Valid([]byte(last)) {
				t.Errorf("%s: a part ends with the whole line %q", path, last)
			}
		}
		if _, want := f.do(http.MethodGet, path, nil, ""); w.got[2] != want {
			t.Errorf("%s: the whole answer differs from the one in HTTP/1.1", path)
		}
	}
}

func TestATailInHTTP10SendsWholeLines(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{})
	f.fill(1)
	conn, err := net.Dial("tcp", strings.TrimPrefix(f.url, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	deadline, _ := testContext(t).Deadline()
	conn.SetDeadline(deadline)
	io.WriteString(conn, "GET /v1/events?follow=true HTTP/1.0\r\n\r\n")
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		t.Fatal(err)
	}
	if line, err := bufio.NewReader(response.Body).ReadBytes('\n'); !json.Valid(line) {
		t.Errorf("got %s, %v", line, err)
	}
}
