package api

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/internal/format/sse"
)

func (f *fixture) parked() int {
	return f.service.events.Parked()
}

// park begins server-sent events on a connection, and returns when the node has taken it over.
func (f *fixture) park(conn net.Conn, query, protocol string, header ...string) *following {
	f.t.Helper()
	f.t.Cleanup(func() { _ = conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	before := f.parked()
	header = append(header, "Host: 127.0.0.1", "Accept: "+sse.MediaType)
	fmt.Fprintf(conn, "GET /v1/events?follow=true%s %s\r\n%s\r\n\r\n", query, protocol, strings.Join(header, "\r\n"))
	response, err := http.ReadResponse(bufio.NewReader(conn), nil)
	if err != nil {
		f.t.Fatal(err)
	}
	if chunked := len(response.TransferEncoding) > 0; response.Header.Get("Content-Type") != sse.MediaType || chunked != (protocol == "HTTP/1.1") {
		f.t.Fatalf("got %s with %v; chunked: %v", response.Status, response.Header, chunked)
	}
	stream := &following{t: f.t, body: bufio.NewReader(response.Body)}
	if stream.line(); f.parked() != before+1 {
		f.t.Fatal("the stream is not parked")
	}
	return stream
}

func (f *fixture) dial() net.Conn {
	f.t.Helper()
	conn, err := net.Dial("tcp", strings.TrimPrefix(f.url, "http://"))
	if err != nil {
		f.t.Fatal(err)
	}
	return conn
}

func (f *fixture) dialTLS() net.Conn {
	f.t.Helper()
	server := httptest.NewUnstartedServer(nil)
	server.Config = NewServer(f.service.handler(), Times{})
	server.StartTLS()
	f.t.Cleanup(server.Close)
	conn, err := tls.Dial("tcp", server.Listener.Addr().String(), server.Client().Transport.(*http.Transport).TLSClientConfig)
	if err != nil {
		f.t.Fatal(err)
	}
	return conn
}

func (f *fixture) appendTo(stream, id string) {
	f.t.Helper()
	if _, err := f.client.Append(testContext(f.t), stream, event.ExpectAny, testEvent(id)); err != nil {
		f.t.Fatal(err)
	}
}

func TestAParkedStreamFollowsUntilItsClientLeaves(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, protocol := range []string{"HTTP/1.1", "HTTP/1.0"} {
		for _, dial := range []func(*fixture) net.Conn{(*fixture).dial, (*fixture).dialTLS} {
			f := serve(t, Config{Lifetime: t.Context()})
			conn := dial(f)
			stream := f.park(conn, "&stream=mine", protocol)
			f.fill(5)
			if got := stream.upTo(idOf(5)); got != "" {
				t.Errorf("got %q of another stream", got)
			}
			f.node.retain(6) // the stream has missed nothing
			f.appendTo("mine", "6")
			if got := stream.upTo(idOf(6)); got != "6" {
				t.Errorf("got %q, want 6", got)
			}
			_ = conn.Close()
			eventually(t, "the stream has ended", func() bool { return f.parked() == 0 })
		}
	}
}

// The connection counts towards the node's limits, so it must not wait for a write that fails.
func TestAParkedStreamEndsWithoutAWriteWhenItsClientLeaves(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	f := serveSaying(t, Config{Lifetime: t.Context()}, time.Hour)
	for _, conn := range []net.Conn{f.dial(), f.dialTLS()} {
		stream := f.park(conn, "", "HTTP/1.1")
		stream.upTo(idOf(0))
		_ = conn.Close()
		eventually(t, "the stream has ended", func() bool { return f.parked() == 0 })
	}
}

func TestAParkedStreamEndsWithItsReason(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for name, cause := range map[string]func(*fixture, *granted, context.CancelFunc){
		"the token is revoked": func(_ *fixture, rights *granted, _ context.CancelFunc) { rights.forget("ann") },
		"an event follows": func(f *fixture, rights *granted, _ context.CancelFunc) {
			rights.forget("ann")
			f.appendTo("s", "secret")
		},
		"the node stops": func(_ *fixture, _ *granted, stop context.CancelFunc) { stop() },
		"the node is cut off": func(f *fixture, _ *granted, _ context.CancelFunc) {
			f.node.with(func() { f.node.notReady = errors.New("no leader is known") })
		},
	} {
		lifetime, stop := context.WithCancel(t.Context())
		defer stop()
		f := serve(t, Config{Lifetime: lifetime})
		rights := grantedTo("ann", core.Right{Verb: core.Read, Object: core.Streams, Name: "*"})
		f.url = listen(t, Identify(rights, nil, f.service.handler()))
		stream := f.park(f.dial(), "", "HTTP/1.1", "Authorization: Bearer ann")
		cause(f, rights, stop)
		if rest, err := io.ReadAll(stream.body); err != nil || strings.Contains(string(rest), "secret") {
			t.Errorf("%s: the stream ended with %q and %v", name, rest, err)
		}
	}
}

func TestAClientThatReadsNothingHoldsUpNobody(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	lifetime, stop := context.WithCancel(t.Context())
	defer stop()
	f := serve(t, Config{Lifetime: lifetime})
	f.park(f.dial(), "&stream=large", "HTTP/1.1")
	late := f.park(f.dial(), "&stream=large", "HTTP/1.1")
	quiet := f.park(f.dial(), "&stream=quiet", "HTTP/1.1")
	const events = 24 // more than the buffers of a socket hold
	for i := range events {
		e := event.Event{ID: fmt.Sprint(i), Source: "/test", Type: "t", Data: make([]byte, 400<<10)}
		if _, err := f.client.Commit(testContext(t), client.AppendOp("large", event.ExpectAny, e)); err != nil {
			t.Fatal(err)
		}
	}
	quiet.upTo(idOf(events))
	for seen := 0; seen < events; {
		if strings.HasPrefix(late.line(), "data: {") {
			if seen++; late.id != idOf(event.Position(seen)) {
				t.Fatalf("event %d has the id %s", seen, late.id)
			}
		}
	}
	stop()
	eventually(t, "the streams have ended", func() bool { return f.parked() == 0 })
}
