package gateway

import (
	"bufio"
	"cmp"
	"context"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/internal/base/remote"
	"github.com/edri-io/edri/internal/format/spans"
)

// traced is the answer to a request that has a span.
type traced struct {
	http.ResponseWriter
	span   spans.Span
	route  string // the pattern of the path, never the path itself
	status int
}

type tracedKey struct{}

// startSpan begins the span of a request. Call end on the writer when the request is answered.
func (s *servedSite) startSpan(w http.ResponseWriter, r *http.Request) (*traced, *http.Request) {
	name, method, scheme := r.Method, r.Method, "http"
	if !slices.Contains(sitedef.Methods, method) && method != http.MethodHead && method != http.MethodOptions {
		name, method = "HTTP", "_OTHER"
	}
	if r.TLS != nil {
		scheme = "https"
	}
	o := spans.Options{Name: name, Kind: spans.Server, Attributes: []slog.Attr{
		slog.String("http.request.method", method), slog.String("url.scheme", scheme), slog.String("edri.request.id", w.Header().Get(headers.RequestID)),
	}}
	switch caller := spans.OfHeader(r.Header); {
	case !spans.Current(r.Context()).IsZero(): // the program that mounts the handler has decided
	case s.trustsTrace(r):
		o.Parent = caller
	default:
		o.Link = spans.Context{Parent: caller.Parent}
	}
	ctx, span := spans.Start(r.Context(), o)
	t := &traced{ResponseWriter: w, span: span}
	return t, r.WithContext(context.WithValue(ctx, tracedKey{}, t))
}

// trustsTrace reports whether a request may choose its trace, and so whether it is sampled. A trusted proxy
// may, and so may a program on this machine.
func (s *servedSite) trustsTrace(r *http.Request) bool {
	peer := remote.Address(r.RemoteAddr)
	return s.rate.Proxies.Has(peer) || peer.IsLoopback() && len(r.Header[remote.ForwardedFor]) == 0
}

// nameSpan names a request's span after the pattern that takes the request.
func nameSpan(r *http.Request, pattern string) {
	if t, ok := r.Context().Value(tracedKey{}).(*traced); ok {
		t.route = strings.TrimSuffix(pattern[strings.IndexByte(pattern, '/'):], "{$}")
		t.span.SetName(r.Method + " " + t.route)
	}
}

func (t *traced) end() { endWithStatus(t.span, t.status, slog.String("http.route", t.route)) }

// startMessageSpan begins a trace for a message of a socket, since a socket may stay open for days.
// rt is nil if the socket does not take the message's type.
func startMessageSpan(ctx context.Context, m message, rt *sitedef.Route) (context.Context, spans.Span) {
	name := "message"
	if rt != nil {
		name += " " + m.Type
	}
	return spans.Start(ctx, spans.Options{Name: name, Kind: spans.Server, Root: true, Link: spans.Current(ctx)})
}

func endWithStatus(span spans.Span, status int, more ...slog.Attr) {
	failure := ""
	if status >= http.StatusInternalServerError {
		failure = strconv.Itoa(status)
	}
	span.End(failure, append(more, slog.Int("http.response.status_code", cmp.Or(status, http.StatusOK)))...)
}

// WriteHeader implements http.ResponseWriter.
func (t *traced) WriteHeader(status int) {
	if t.status < http.StatusOK {
		t.status = status
	}
	t.ResponseWriter.WriteHeader(status)
}

// Unwrap serves http.ResponseController.
func (t *traced) Unwrap() http.ResponseWriter { return t.ResponseWriter }

// FlushError serves http.ResponseController.
func (t *traced) FlushError() error { return http.NewResponseController(t.ResponseWriter).Flush() }

// Flush implements http.Flusher, which the compressing writer asks for.
func (t *traced) Flush() { _ = t.FlushError() }

// Hijack implements http.Hijacker, for the same reason.
func (t *traced) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	return http.NewResponseController(t.ResponseWriter).Hijack()
}
