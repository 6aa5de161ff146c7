package auth

import (
	"context"
	"io"
	"net/http"
	"sync"
	"time"

	"connectrpc.com/connect"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/format/rpcnames"
	"github.com/edri-io/edri/server/api/internal/apierror"
)

// Flow holds one request to the limits of its caller's roles. A nil one holds nothing back.
//
// The request is refused while a limit is reached. Later messages on a stream are held back
// instead, so that nothing is sent twice: HTTP/2 makes the caller wait.
type Flow struct {
	meters []*access.Meter
	over   chan struct{} // closed when nothing is to be held back any more
	once   sync.Once
}

type flowKey struct{}

// WithFlow returns a context in which FlowOf finds f.
func WithFlow(ctx context.Context, f *Flow) context.Context {
	return context.WithValue(ctx, flowKey{}, f)
}

// FlowOf returns the limits of a request, or nil if it has none.
func FlowOf(ctx context.Context) *Flow {
	f, _ := ctx.Value(flowKey{}).(*Flow)
	return f
}

// metersOf returns the limits of a request; nil: there are none. Members have held callers to theirs
// before they pass a request on. Clients ask for the status and for losses to find out whether a node lives.
func metersOf(r *http.Request) []*access.Meter {
	c := CallerOf(r.Context())
	if c.Rights == nil || originOf(r) != OverNetwork {
		return nil
	}
	grants, _ := c.Rights.GrantsOf(c.Principal)
	limited, _ := grants.(interface{ Meters() []*access.Meter })
	if limited == nil || len(limited.Meters()) == 0 || isHealth(r) || r.URL.Path == rpcnames.ClusterStatusProcedure ||
		r.URL.Path == rpcnames.FailoverAwaitLossProcedure {
		return nil
	}
	return limited.Meters()
}

// LimitRates enforces the rate limits of each caller's roles, and counts the refusals in limited.
// When lifetime ends, it stops delaying streams.
func LimitRates(lifetime context.Context, limited *prometheus.CounterVec, next http.Handler) http.Handler {
	refuse := apierror.Refusal()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		meters := metersOf(r)
		if meters == nil {
			next.ServeHTTP(w, r)
			return
		}
		for _, m := range meters {
			if wait := m.Take(time.Now()); wait > 0 {
				limited.WithLabelValues(m.Role).Inc()
				e := event.Errorf(event.CodeOverloaded, "the limit of role %q at this node is reached", m.Role)
				e.RetryAfter = wait
				refuse(w, r, e)
				return
			}
		}
		f := &Flow{meters: meters, over: make(chan struct{})}
		defer context.AfterFunc(lifetime, f.End)()
		r = r.WithContext(WithFlow(r.Context(), f))
		r.Body = countedBody{r.Body, f}
		next.ServeHTTP(countedWriter{w, f}, r)
	})
}

// Count counts requests beyond the first, and bytes.
func (f *Flow) Count(requests, bytes int) {
	if f == nil {
		return
	}
	now := time.Now()
	for _, m := range f.meters {
		m.Count(requests, bytes, now)
	}
}

// Take counts up to n requests beyond the first, until a limit is reached. It returns how many it has counted.
func (f *Flow) Take(n int) int {
	if f == nil {
		return n
	}
	for taken := range n {
		for _, m := range f.meters {
			if m.Take(time.Now()) > 0 {
				return taken
			}
		}
	}
	return n
}

// Await returns when no limit is reached, or nothing is to be held back.
func (f *Flow) Await(ctx context.Context) {
	if f == nil {
		return
	}
	for {
		wait := time.Duration(0)
		for _, m := range f.meters {
			wait = max(wait, m.Wait(time.Now()))
		}
		if wait == 0 {
			return
		}
		timer := time.NewTimer(wait)
		select {
		case <-timer.C:
		case <-f.over:
			timer.Stop()
			return
		case <-ctx.Done():
			timer.Stop()
			return
		}
	}
}

// End stops delaying the request. It is safe to call twice.
func (f *Flow) End() {
	if f != nil {
		f.once.Do(func() { close(f.over) })
	}
}

// countedBody counts the bytes of a request.
type countedBody struct {
	io.ReadCloser
	flow *Flow
}

// Read implements io.Reader.
func (b countedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	b.flow.Count(0, n)
	return n, err
}

// countedWriter counts the bytes of an answer.
type countedWriter struct {
	http.ResponseWriter
	flow *Flow
}

// Write implements http.ResponseWriter.
func (w countedWriter) Write(p []byte) (int, error) {
	n, err := w.ResponseWriter.Write(p)
	w.flow.Count(0, n)
	return n, err
}

// Flush implements http.Flusher, which connect wants.
func (w countedWriter) Flush() { _ = http.NewResponseController(w.ResponseWriter).Flush() }

// Unwrap is for http.ResponseController.
func (w countedWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// heldConn is a stream that is held to limits from the second message on.
type heldConn struct {
	connect.StreamingHandlerConn
	ctx            context.Context
	flow           *Flow
	received, sent bool
}

// Receive implements connect.StreamingHandlerConn.
func (c *heldConn) Receive(message any) error {
	if c.received {
		c.flow.Await(c.ctx)
	}
	err := c.StreamingHandlerConn.Receive(message)
	if c.received && err == nil {
		c.flow.Count(1, 0)
	}
	c.received = true
	return err
}

// Send implements connect.StreamingHandlerConn. It holds back events that are read, and not the results
// of a caller's own requests: their bytes count for the next ones.
func (c *heldConn) Send(message any) error {
	if c.sent && c.Spec().StreamType == connect.StreamTypeServer {
		c.flow.Await(c.ctx)
	}
	c.sent = true
	return c.StreamingHandlerConn.Send(message)
}
