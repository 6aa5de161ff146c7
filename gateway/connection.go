package gateway

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"strings"
	"sync"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/ws"
	"github.com/edri-io/edri/internal/base/timing"
)

// Reasons for which the gateway ends a connection. The client should connect again.
var (
	errStopping = event.Errorf(event.CodeUnavailable, "the gateway is stopping")
	errNewRules = event.Errorf(event.CodeUnavailable, "the site has changed")
)

var errNotAdmitted = problems.Refusal{Status: http.StatusForbidden, Detail: "the guard no longer admits this client"}

// tasks is the work that outlasts an ordinary request: sockets, tunnels and the files of open requests.
type tasks struct {
	ctx  context.Context // ends with errStopping
	stop context.CancelCauseFunc

	mu      sync.Mutex
	running sync.WaitGroup
}

func newTasks() *tasks {
	t := &tasks{}
	t.ctx, t.stop = context.WithCancelCause(context.Background())
	return t
}

// begin counts a task, which must call done. The error is errStopping.
func (t *tasks) begin() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.ctx.Err() == nil {
		t.running.Add(1)
	}
	return context.Cause(t.ctx)
}

func (t *tasks) done() { t.running.Done() }

// close ends all tasks and waits for them.
func (t *tasks) close() {
	t.mu.Lock()
	t.stop(errStopping)
	t.mu.Unlock()
	t.running.Wait()
}

// rules lasts as long as site.yaml and types.yaml stay the same. A changed page or static file ends no connection.
type rules struct {
	ctx context.Context // ends with errNewRules or errStopping
	end context.CancelCauseFunc
}

// rulesFor returns the rules of a site that replaces old, which may be nil. Call retire after the switch.
func (h *Handler) rulesFor(site *sitedef.Site, old *servedSite) (_ rules, retire func()) {
	if old != nil && bytes.Equal(old.site.SiteText, site.SiteText) && bytes.Equal(old.site.TypesText, site.TypesText) {
		return old.rules, func() {}
	}
	var r rules
	r.ctx, r.end = context.WithCancelCause(h.tasks.ctx)
	return r, func() {
		if old != nil {
			old.rules.end(errNewRules)
		}
	}
}

// guardedConn is a connection that lasts long. Its context ends when the client may no longer have it: the
// gateway stops, the site's rules change, or the guard refuses.
type guardedConn struct {
	ctx     context.Context
	end     context.CancelCauseFunc
	workers sync.WaitGroup
	tasks   *tasks
	unlink  func() bool
}

// guardConn starts a connection for the request of a route. Call close when done.
func (x *exchange) guardConn(rt *sitedef.Route) (*guardedConn, error) {
	if err := x.tasks.begin(); err != nil {
		return nil, err
	}
	s := &guardedConn{tasks: x.tasks}
	s.ctx, s.end = context.WithCancelCause(x.r.Context())
	s.unlink = context.AfterFunc(x.rules.ctx, func() { s.end(context.Cause(x.rules.ctx)) })
	if rt.Allow != nil || x.user != nil {
		s.workers.Go(func() { s.end(x.keepAdmitted(s.ctx, rt)) })
	}
	return s, nil
}

// close ends the connection and waits for its workers.
func (s *guardedConn) close() {
	s.end(nil)
	s.unlink()
	s.workers.Wait()
	s.tasks.done()
}

// keepAdmitted asks the guard again and again, until it refuses the client or ctx ends.
func (x *exchange) keepAdmitted(ctx context.Context, rt *sitedef.Route) error {
	for {
		if timing.Sleep(ctx, x.recheckInterval) != nil {
			return nil
		}
		if err := x.admitAgain(ctx, rt); err != nil {
			return err
		}
	}
}

// admitAgain returns an error unless the route still admits the client, as the same user.
func (x *exchange) admitAgain(ctx context.Context, rt *sitedef.Route) error {
	again := &exchange{servedSite: x.servedSite, w: newRecorder(), r: x.r.WithContext(ctx), prefix: x.prefix, uncached: true}
	defer again.end()
	switch passed, err := again.pass(rt.Open, rt.Allow); {
	case err != nil && problems.Of(err).Status >= http.StatusInternalServerError:
		return event.Errorf(event.CodeUnavailable, "ask the guard: %v", err)
	case !passed || again.user.id() != x.user.id() || !bytes.Equal(encodedOwn(rt, &again.incoming), encodedOwn(rt, &x.incoming)):
		return errNotAdmitted
	}
	return nil
}

// encodedOwn returns the values that the route takes from the user.
func encodedOwn(rt *sitedef.Route, in *incoming) []byte {
	var b []byte
	for _, s := range rt.From {
		f, _ := s.Of(in.r, in.user.allFields())
		b = appendSized(b, f.Value)
	}
	return b
}

// connectionLog reports the end of a socket or tunnel to the client, and logs the site's own faults.
type connectionLog struct {
	logger         *slog.Logger
	request, route string
}

func (x *exchange) log() connectionLog { return connectionLog{x.logger, x.id, x.r.Pattern} }

// closeSocket tells a client why its WebSocket ends.
func (l connectionLog) closeSocket(conn *ws.Conn, cause error) {
	var own closeReason
	switch p := problems.Of(cause); {
	case errors.As(cause, &own):
		conn.Close(own.code, own.reason)
	case errors.Is(cause, errStopping), errors.Is(cause, errNewRules):
		conn.Close(ws.Restart, event.AsError(cause).Message)
	case p.Status == http.StatusInternalServerError:
		l.logger.Error("socket failed", "request", l.request, "route", l.route, "error", cause)
		conn.Close(ws.Failed, p.Title)
	case p.MayPass():
		conn.Close(ws.TryLater, p.Title)
	case p.Detail != "":
		conn.Close(ws.Refused, p.Detail)
	default:
		conn.Close(ws.Refused, p.Title)
	}
}

// closeReason is the end of a WebSocket that is no fault of the site or the cluster.
type closeReason struct {
	code   ws.Code
	reason string
}

func (c closeReason) Error() string { return c.reason }

// errClientLeft is the cause when a WebSocket has broken, or its client has closed it.
var errClientLeft = closeReason{ws.TryLater, "the connection is broken"}

// recorder keeps an answer in memory.
type recorder struct {
	header http.Header
	status int
	body   []byte
}

func newRecorder() *recorder { return &recorder{header: http.Header{}, status: http.StatusOK} }

// Header implements http.ResponseWriter.
func (r *recorder) Header() http.Header { return r.header }

// WriteHeader implements http.ResponseWriter.
func (r *recorder) WriteHeader(status int) { r.status = status }

// Write implements http.ResponseWriter.
func (r *recorder) Write(p []byte) (int, error) {
	r.body = append(r.body, p...)
	return len(p), nil
}

// credentialInterval is how often a gateway with open sockets asks whether the cluster still knows it.
const credentialInterval = 500 * time.Millisecond

// credentialTimeout ends such a call. The client retries a refused TLS handshake until then.
const credentialTimeout = time.Second

// badCertificate is the alert with which a node refuses a revoked key.
const badCertificate = tls.AlertError(42)

var errCredential = event.Errorf(event.CodeUnavailable, "the cluster refuses the gateway's token or certificate")

// credentialWatch ends sockets when the gateway's token or key is revoked. A socket that only takes
// messages has no open call that a node could end.
type credentialWatch struct {
	mu       sync.Mutex
	sessions map[*guardedConn]struct{} // nil: run is not running
}

// add watches for a session until remove is called.
func (w *credentialWatch) add(s *guardedConn, c *client.Client) (remove func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.sessions == nil {
		if s.tasks.begin() != nil {
			return func() {} // the gateway stops
		}
		w.sessions = map[*guardedConn]struct{}{}
		go w.run(s.tasks, c)
	}
	w.sessions[s] = struct{}{}
	return func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		delete(w.sessions, s)
	}
}

// run asks the cluster until no session is left, or the gateway stops.
func (w *credentialWatch) run(t *tasks, c *client.Client) {
	defer t.done()
	for refused := false; w.judge(refused); {
		if timing.Sleep(t.ctx, credentialInterval) != nil {
			return
		}
		ctx, cancel := context.WithTimeout(t.ctx, credentialTimeout)
		_, err := c.Identity(ctx)
		cancel()
		refused = refusesCredential(err)
	}
}

// refusesCredential reports whether a node has refused the token or the key. An outage does not count.
func refusesCredential(err error) bool {
	last := client.LastTry(err)
	return event.CodeOf(err) == event.CodeUnauthenticated || last != nil && strings.Contains(last.Message, badCertificate.Error())
}

// judge ends the sessions if the gateway was refused. It reports whether there are sessions.
func (w *credentialWatch) judge(refused bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	if refused {
		for s := range w.sessions {
			s.end(errCredential)
		}
	}
	if len(w.sessions) == 0 {
		w.sessions = nil
	}
	return w.sessions != nil
}
