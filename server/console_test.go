package server

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

func TestTheConsoleOfANodeHasOnlyItsVisitorsRights(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	g := newGate(t)
	g.put("orders", "secret.type", "1")
	pages := g.withConsole(http.NotFoundHandler())
	g.shows("Unauthorized", func() (string, error) {
		r, w := httptest.NewRequestWithContext(g.ctx, http.MethodGet, "/console/events", nil), httptest.NewRecorder()
		r.Header.Set(principalHeader, "token/admin")
		if pages.ServeHTTP(w, r); strings.Contains(w.Body.String(), "secret.type") {
			t.Fatal("a stranger reads an event")
		}
		return http.StatusText(w.Code), nil
	})

	// The API sees a visitor's address, but nobody else can claim an address.
	echo := g.withConsole(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) { w.Header().Set("From", r.RemoteAddr) }))
	pipes := newHandoffListener(&net.TCPAddr{})
	api := &http.Server{Handler: echo}
	g.background(func(ctx context.Context) error {
		context.AfterFunc(ctx, func() { _ = api.Close() })
		return api.Serve(pipes)
	})
	transport := &consoleTransport{g.Server, &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) {
		near, far := net.Pipe()
		pipes.give(far)
		return near, nil
	}}}
	r, err := http.NewRequestWithContext(context.WithValue(g.ctx, visitorKey{}, "192.0.2.7:1"), http.MethodGet, "http://node/call", nil)
	g.fine(err)
	answer, err := transport.RoundTrip(r)
	g.fine(err)
	g.fine(answer.Body.Close())
	r, w := httptest.NewRequestWithContext(g.ctx, http.MethodGet, "/call", nil), httptest.NewRecorder()
	r.Header.Set(visitorHeader, "127.0.0.1:1")
	echo.ServeHTTP(w, r)
	if visitor, stranger := answer.Header.Get("From"), w.Header().Get("From"); visitor != "192.0.2.7:1" || stranger != r.RemoteAddr {
		t.Errorf("the API sees the visitor at %s, and a stranger at %s", visitor, stranger)
	}
}
