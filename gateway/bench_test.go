package gateway_test

import (
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

// sink is a ResponseWriter that allocates nothing.
type sink struct {
	header http.Header
	status int
}

func (s *sink) Header() http.Header         { return s.header }
func (s *sink) Write(b []byte) (int, error) { return len(b), nil }
func (s *sink) WriteHeader(status int)      { s.status = status }

// BenchmarkHandler measures the gateway without net/http. The node runs in this process, so subtract
// "call" from "request".
func BenchmarkHandler(b *testing.B) {
	s := openShop(b)
	const order = `{"items":"tea","count":1}`
	if _, err := s.cluster.Bucket("shop").Put(b.Context(), "orders/1", []byte(`{"items":"`+strings.Repeat("Some tea. ", 400)+`"}`), client.PutOptions{}); err != nil {
		b.Fatal(err)
	}
	b.Run("call", func(b *testing.B) {
		b.ReportAllocs()
		for b.Loop() {
			if _, err := s.cluster.Call(b.Context(), "", event.Event{Source: "/shop", Type: "order.place", Data: []byte(order)}, client.CallOptions{}); err != nil {
				b.Fatal(err)
			}
		}
	})
	for _, c := range []struct{ name, method, path, body, encoding string }{
		{"request", "POST", "/api/orders", order, ""},
		{"static file", "GET", "/public/logo.txt", "", ""},
		{"cached page", "GET", "/orders/1", "", ""},
		{"cached page, compressed", "GET", "/orders/1", "", "gzip, deflate, br, zstd"},
	} {
		b.Run(c.name, func(b *testing.B) {
			r := httptest.NewRequestWithContext(b.Context(), c.method, c.path, nil)
			r.Header = http.Header{"Accept": browser[1:], "Accept-Encoding": {c.encoding}, "Content-Type": {"application/json"}}
			w := &sink{header: http.Header{}}
			b.ReportAllocs()
			for b.Loop() {
				clear(w.header)
				if c.body != "" {
					r.Body = io.NopCloser(strings.NewReader(c.body))
				}
				if s.handler.ServeHTTP(w, r); w.status > http.StatusOK {
					b.Fatalf("got status %d", w.status)
				}
			}
		})
	}
}
