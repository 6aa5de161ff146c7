package gateway_test

import (
	"bufio"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/servertest"
)

// Clients must take an answer in time, but a stream of events has no end.
func TestStreamsOutliveTheTimeToSend(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	c, err := client.New(client.Config{Servers: []string{servertest.Node(t, nil)}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	dir := t.TempDir()
	write(t, filepath.Join(dir, "site.yaml"), "routes: {GET /events: {events: news}}")
	h, err := gateway.Open(c, dir, gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(h.Close)
	for name, start := range map[string]func(*httptest.Server){
		"HTTP/1.1":          (*httptest.Server).Start,
		"HTTP/1.1 with TLS": (*httptest.Server).StartTLS,
		"HTTP/2":            func(s *httptest.Server) { s.EnableHTTP2 = true; s.StartTLS() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			server := httptest.NewUnstartedServer(nil)
			server.Config = gateway.Server(h, slog.New(slog.DiscardHandler))
			if server.Config.WriteTimeout == 0 {
				t.Error("there is no limit")
			}
			server.Config.WriteTimeout = 300 * time.Millisecond
			start(server)
			t.Cleanup(server.Close)
			begun := time.Now()
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, server.URL+"/events", nil)
			if err != nil {
				t.Fatal(err)
			}
			answer, err := server.Client().Do(r)
			if err != nil {
				t.Fatal(err)
			}
			defer answer.Body.Close()
			time.Sleep(time.Until(begun.Add(2 * server.Config.WriteTimeout))) // the limit is over
			if _, err := c.Append(t.Context(), "news", event.ExpectAny, event.Event{Source: "/test", Type: "news.came"}); err != nil {
				t.Fatal(err)
			}
			lines := bufio.NewScanner(answer.Body)
			for lines.Scan() && !strings.Contains(lines.Text(), "news.came") {
			}
			if !strings.Contains(lines.Text(), "news.came") {
				t.Errorf("the stream ended before the event: %v", lines.Err())
			}
		})
	}
}
