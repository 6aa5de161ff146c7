package bench

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"sync"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
)

// sameBytes is the body of the page, the static file and their floor.
var sameBytes = strings.Repeat("A text.\n", 500)

// siteFiles has a route or an event type for each way. The schema describes the data of a load.
var siteFiles = map[string]string{
	"types.yaml": `
set: edri-bench
types:
  bench.recorded: {kind: request}
  bench.unrecorded: {kind: request, recorded: false}
  bench.registered:
    data:
      type: object
      required: [customer, total, items]
      properties:
        customer: {type: string, minLength: 1}
        total: {type: integer, minimum: 0}
        currency: {enum: [EUR, USD]}
        items:
          type: array
          items: {type: object, required: [sku], properties: {sku: {type: string}, count: {type: integer, minimum: 1}}}
        note: {type: string, maxLength: 1000}
`,
	"site.yaml": `
routes:
  POST /recorded: {request: bench.recorded}
  GET /page: {page: page.html, with: {news: events ` + sseStream + `}}
  GET ` + ssePath + `: {events: ` + sseStream + `}
static: {/assets/: static}
`,
	"pages/page.html": sameBytes,
	"static/file.txt": sameBytes,
}

// site is the web application that Gateway measures.
type site struct {
	client *client.Client
	dir    string
}

// install writes the site's files and applies its types.
func (s site) install(ctx context.Context) error {
	for name, text := range siteFiles {
		path := filepath.Join(s.dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)); err != nil {
			return err
		}
	}
	if _, err := s.client.ApplyTypes(ctx, []byte(siteFiles["types.yaml"]), client.ApplyTypesOptions{}); err != nil {
		return err
	}
	// The rate of a registered type means nothing unless the cluster checks the data of a load.
	wrong := load{eventType: "bench.registered", bytes: 2} // too short for an order
	if _, err := s.client.Append(ctx, "bench", event.ExpectAny, wrong.event("wrong")); event.CodeOf(err) != event.CodeInvalid {
		return fmt.Errorf("the cluster did not refuse an event that does not fit its type: %v", err)
	}
	return nil
}

// serve starts a gateway for the site.
func (s site) serve() (address string, stop func(), err error) {
	h, err := gateway.Open(s.client, s.dir, gateway.Options{})
	if err != nil {
		return "", nil, err
	}
	address, stopServer, err := serveHTTP(h)
	return address, func() { h.Close(); stopServer() }, err
}

// serveFloor serves sameBytes with net/http alone.
func serveFloor() (address string, stop func(), err error) {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /floor", func(w http.ResponseWriter, _ *http.Request) {
		_, _ = io.WriteString(w, sameBytes) // the client counts the error
	})
	return serveHTTP(mux)
}

func serveHTTP(h http.Handler) (address string, stop func(), err error) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return "", nil, err
	}
	server := gateway.Server(h, slog.New(slog.DiscardHandler))
	var serving sync.WaitGroup
	serving.Go(func() { _ = server.Serve(port) }) // until it is closed
	return port.Addr().String(), func() { _ = server.Close(); serving.Wait() }, nil
}
