package collector

import (
	"compress/gzip"
	"context"
	"encoding/hex"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"

	"connectrpc.com/connect"
	common "go.opentelemetry.io/proto/otlp/common/v1"
	otlp "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/edri-io/edri/internal/base/timing"
)

const export = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"

// Span is a received span. Its ids are in hexadecimal.
type Span struct {
	Name, Service, Kind string
	Trace, ID, Parent   string
	Links               []string // trace ids
	Attributes          map[string]string
	Failed              bool
	// Header is that of the export, and Text is all that the span says.
	Header http.Header
	Text   string
}

// Collector keeps all spans that it receives.
type Collector struct {
	URL    string
	server http.Server
	served chan struct{}

	mu    sync.Mutex
	spans []Span
}

// Start starts a collector. Call Close when done.
func Start() (*Collector, error) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return nil, err
	}
	c := &Collector{URL: "http://" + port.Addr().String(), served: make(chan struct{})}
	mux := http.NewServeMux()
	mux.HandleFunc("POST /v1/traces", c.post)
	mux.Handle(export, connect.NewUnaryHandler(export, func(_ context.Context, r *connect.Request[otlp.TracesData]) (*connect.Response[emptypb.Empty], error) {
		c.take(r.Msg, r.Header())
		return connect.NewResponse(&emptypb.Empty{}), nil
	}))
	c.server.Handler, c.server.Protocols = mux, new(http.Protocols)
	c.server.Protocols.SetHTTP1(true)
	c.server.Protocols.SetUnencryptedHTTP2(true)
	go func() {
		defer close(c.served)
		_ = c.server.Serve(port) // until Close
	}()
	return c, nil
}

// Close stops the collector.
func (c *Collector) Close() {
	_ = c.server.Close() // its listener may be closed already
	<-c.served
}

// Env returns the variables with which a program exports to the collector without delay.
func (c *Collector) Env() []string {
	return []string{"OTEL_EXPORTER_OTLP_ENDPOINT=" + c.URL, "OTEL_BSP_SCHEDULE_DELAY=20"}
}

func (c *Collector) post(w http.ResponseWriter, r *http.Request) {
	var data otlp.TracesData // encoded as an ExportTraceServiceRequest is
	body, err := readBody(r)
	if err == nil {
		err = proto.Unmarshal(body, &data)
	}
	if err != nil || r.Header.Get("Content-Type") != "application/x-protobuf" {
		http.Error(w, fmt.Sprint("this is no OTLP in protobuf: ", err), http.StatusBadRequest)
		return
	}
	c.take(&data, r.Header)
	w.Header().Set("Content-Type", "application/x-protobuf")
}

func readBody(r *http.Request) ([]byte, error) {
	if r.Header.Get("Content-Encoding") != "gzip" {
		return io.ReadAll(r.Body)
	}
	unpacked, err := gzip.NewReader(r.Body)
	if err != nil {
		return nil, err
	}
	return io.ReadAll(unpacked)
}

func (c *Collector) take(data *otlp.TracesData, header http.Header) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, resource := range data.ResourceSpans {
		service := texts(resource.GetResource().GetAttributes())["service.name"]
		for _, scope := range resource.ScopeSpans {
			for _, m := range scope.Spans {
				s := Span{
					Name: m.Name, Service: service, Kind: strings.ToLower(strings.TrimPrefix(m.Kind.String(), "SPAN_KIND_")),
					Trace: hex.EncodeToString(m.TraceId), ID: hex.EncodeToString(m.SpanId), Parent: hex.EncodeToString(m.ParentSpanId),
					Attributes: texts(m.Attributes), Failed: m.GetStatus().GetCode() == otlp.Status_STATUS_CODE_ERROR,
					Header: header, Text: m.String(),
				}
				for _, link := range m.Links {
					s.Links = append(s.Links, hex.EncodeToString(link.TraceId))
				}
				c.spans = append(c.spans, s)
			}
		}
	}
}

func texts(attributes []*common.KeyValue) map[string]string {
	found := map[string]string{}
	for _, a := range attributes {
		if found[a.Key] = a.Value.GetStringValue(); found[a.Key] == "" {
			found[a.Key] = fmt.Sprint(a.Value.GetIntValue())
		}
	}
	return found
}

// Spans returns the spans that have come.
func (c *Collector) Spans() []Span {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.spans)
}

// Paths returns the spans of a trace, each as the names from its root on: "send a > process b". A parent that
// has not come is "?".
func (c *Collector) Paths(trace string) []string {
	byID := map[string]Span{}
	for _, s := range c.Spans() {
		if s.Trace == trace {
			byID[s.ID] = s
		}
	}
	var paths []string
	for _, s := range byID {
		path := s.Name
		for s.Parent != "" {
			var known bool
			if s, known = byID[s.Parent]; !known {
				s.Name = "?"
			}
			path = s.Name + " > " + path
		}
		paths = append(paths, path)
	}
	slices.Sort(paths)
	return paths
}

// Await waits until one trace has all these paths, and returns its id. A path that is given twice must occur twice.
func (c *Collector) Await(ctx context.Context, paths ...string) (trace string, err error) {
	for {
		seen := map[string]bool{}
		var has []string
		for _, s := range c.Spans() {
			if seen[s.Trace] {
				continue
			}
			seen[s.Trace] = true
			found := c.Paths(s.Trace)
			has = append(append(has, found...), "")
			if containsAll(found, paths) {
				return s.Trace, nil
			}
		}
		if timing.Sleep(ctx, 20*time.Millisecond) != nil {
			return "", fmt.Errorf("no trace has\n%s\n\nThe traces are\n%s", strings.Join(paths, "\n"), strings.Join(has, "\n"))
		}
	}
}

// containsAll changes found.
func containsAll(found, wanted []string) bool {
	for _, path := range wanted {
		i := slices.Index(found, path)
		if i < 0 {
			return false
		}
		found[i] = ""
	}
	return true
}
