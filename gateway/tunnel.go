package gateway

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/cors"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/tunnelwire"
	"github.com/edri-io/edri/schema"
)

// tunnel is the gateway's end of a tunnel. The gateway is the caller, on behalf of its client.
type tunnel = client.Tunnel[schema.Message, schema.Message]

// tunnelCall is a client's request to open a tunnel, or to continue it.
type tunnelCall struct {
	event   event.Event
	options client.TunnelOptions // without a Key if the client has sent none
	resumes bool                 // the client has all messages up to options.After
}

var errNeedsKey = eventdata.Invalid{{Pointer: eventdata.PointerTo(headers.IdempotencyKey), Detail: "is missing; it names the tunnel for later requests"}}

// serveTunnel answers the GET of a route with the option tunnel: by WebSocket, by an event stream, or as a download.
func (x *exchange) serveTunnel(rt *sitedef.Route, wrong eventdata.Invalid) error {
	write := *x.r
	write.Method = http.MethodPost
	if !x.site.Origins.Allow(&write) { // any site can make a browser send a GET
		return cors.Refusal(x.r)
	}
	if !headers.IsWebSocket(x.r) && x.r.Header.Get("Sec-WebSocket-Key") != "" {
		return x.needUpgrade()
	}
	call, err := x.tunnelCall(rt, wrong)
	switch {
	case err != nil:
		return err
	case x.r.Method == http.MethodHead: // opens no tunnel
		x.w.Header()["Cache-Control"] = headers.NoStore
		return nil
	case headers.IsWebSocket(x.r):
		return x.tunnelBySocket(rt, call)
	case headers.IsEventSource(x.r):
		return x.tunnelByEvents(rt, call)
	}
	return x.download(call)
}

// tunnelCall makes the opening event of the request's fields.
func (x *exchange) tunnelCall(rt *sitedef.Route, wrong eventdata.Invalid) (call tunnelCall, err error) {
	if call.options.Key, err = x.tunnelKey(rt); err != nil {
		return call, err
	}
	if last := x.r.URL.Query().Get(tunnelwire.LastField); last != "" {
		if err := call.resumeAfter(last); err != nil {
			return call, err
		}
	}
	delete(x.fields, tunnelwire.LastField)
	call.options.Kept = rt.Tunnel.Checks != nil && rt.Tunnel.Checks.Kept() // the cluster may not know the site's types
	err = x.send(rt, rt.Tunnel, wrong, func(_ *sitedef.Route, stream string, e event.Event) error {
		call.event, call.options.Stream = e, stream
		return nil
	})
	return call, err
}

func (c *tunnelCall) resumeAfter(last string) (err error) {
	if c.options.After, err = strconv.ParseUint(last, 10, 64); err != nil {
		return eventdata.Invalid{{Pointer: eventdata.PointerTo(tunnelwire.LastField), Detail: "must be the number of a message"}}
	}
	c.resumes = true
	if c.options.Key == "" {
		return errNeedsKey
	}
	return nil
}

// tunnelKey returns the tunnel's key, or "" if the client has sent none. It covers the user and the URL, so
// a client cannot reach a tunnel at a URL other than the one that the guard has seen.
func (in *incoming) tunnelKey(rt *sitedef.Route) (string, error) {
	query := in.r.URL.Query()
	key := in.r.Header.Get(headers.IdempotencyKey)
	if key == "" {
		key = query.Get(headers.IdempotencyKey)
	}
	if key == "" {
		return "", nil
	}
	if len(key) > maxKey || in.user.id() == "" && len(key) < minKey {
		return "", eventdata.Invalid{{Pointer: eventdata.PointerTo(headers.IdempotencyKey), Detail: fmt.Sprintf("must have %d to %d characters", minKey, maxKey)}}
	}
	query.Del(headers.IdempotencyKey)
	query.Del(tunnelwire.LastField)
	// Encoding as JSON would make all invalid bytes alike.
	parts := fmt.Sprintf("%q", []string{rt.Path, in.user.id(), key, in.r.URL.EscapedPath(), query.Encode()})
	return "gateway/" + hex.EncodeToString(digestOf(keyScope(in.site, rt), parts)), nil
}

// open opens the tunnel, or attaches to it. ctx limits only this call. The caller must call detach,
// after which the tunnel waits for another attachment unless it was closed.
func (c *tunnelCall) open(ctx context.Context, s *servedSite) (t *tunnel, detach func(), err error) {
	s.createBuckets(ctx)
	life, cancel := context.WithCancel(context.WithoutCancel(ctx))
	defer context.AfterFunc(ctx, cancel)()
	defer time.AfterFunc(limits.AnswerTime, cancel).Stop()
	if c.resumes {
		t, err = client.AttachTunnel(life, s.client, schema.Tunnel[schema.Message, schema.Message](c.event.Type), c.options.Key, c.options)
	} else {
		t, err = client.OpenTunnelEvent(life, s.client, c.event, c.options)
	}
	if err != nil {
		if life.Err() != nil {
			err = event.Errorf(event.CodeUnavailable, "the tunnel did not open in time: %v", err)
		}
		cancel()
		return nil, nil, err
	}
	return t, func() { t.Detach(); cancel() }, nil
}

// outputOf returns a function that reads the tunnel's messages. A client that resumes gets no gap: a live
// tunnel no longer has the messages that were lost with the client's connection.
//
// That function passes each restart to tell, with the restart's number. If tell is nil, it fails instead.
func outputOf(t *tunnel, call tunnelCall, tell func(uint64, tunnelwire.Restart)) func() (schema.Message, error) {
	last, known := call.options.After, call.resumes
	if tell != nil {
		t.OnRestart(func(count int) {
			last++
			tell(last, tunnelwire.Restart{Count: count})
		})
	}
	return func() (schema.Message, error) {
		m, err := t.Next()
		if err != nil {
			return m, err
		}
		if known && m.Number != last+1 {
			return m, event.Errorf(event.CodeBroken, "the messages %d to %d are lost", last+1, m.Number-1)
		}
		last, known = m.Number, true
		return m, nil
	}
}

// breakOff ends a tunnel whose client has not said goodbye. It aborts a kept tunnel, because Close would present the
// input to the handler as complete. If that fails, the handler's own timeout ends the tunnel.
func breakOff(t *tunnel) {
	if t.Kept() {
		_ = t.Abort()
	}
	_ = t.Close()
}

// mayResume reports whether a client should connect again after an error.
func mayResume(err error) bool {
	if errors.As(err, new(*client.Problem)) {
		return false
	}
	switch event.CodeOf(err) {
	case event.CodeUnavailable, event.CodeNotLeader, event.CodeOverloaded, event.CodeOutcomeUnknown, event.CodeNoResponder:
		return true
	}
	return false
}

// tunnelProblem returns the problem with which a tunnel has ended, in JSON. It logs the site's own faults.
func (l connectionLog) tunnelProblem(err error) []byte {
	p := problems.Of(err)
	if p.Status == http.StatusInternalServerError {
		l.logger.Error("tunnel failed", "request", l.request, "route", l.route, "error", err)
	}
	if own := eventdata.JSON(json.RawMessage(p.Body)); len(p.Body) > 0 && own != nil && utf8.Valid(own) {
		return own
	}
	return eventdata.JSON(p)
}
