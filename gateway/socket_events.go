package gateway

import (
	"bytes"
	"context"
	"net/http"
	"net/url"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/ws"
)

var errNoEvents = event.Errorf(event.CodeUnavailable, "the gateway cannot follow the events")

// eventServer sends events to a socket until ctx ends. It calls following, at most once, when the client
// will get all later events.
type eventServer func(ctx context.Context, conn *ws.Conn, following func()) error

// socketEvents checks the request for a socket's events. It returns nil if the route has none.
func (x *exchange) socketEvents(rt *sitedef.Route) (eventServer, error) {
	if rt.Events == nil {
		return nil, nil
	}
	stream, err := rt.Events.Fill(x.fields.Part)
	if err != nil {
		return nil, err
	}
	last := x.r.URL.Query().Get("last")
	if last != "" && last != live.Start {
		if _, err := live.ParseID(last); err != nil {
			return nil, err
		}
	}
	hub, err := x.following()
	return func(ctx context.Context, conn *ws.Conn, following func()) error {
		r := &http.Request{Method: http.MethodGet, URL: &url.URL{RawQuery: url.Values{"last": {last}}.Encode()}}
		w := &eventWriter{recorder: newRecorder(), send: func(m []byte) error { return conn.Write(m, false) }, following: following}
		allowed := hub.Allowed()
		if allowed.Err() != nil {
			return errNoEvents
		}
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(allowed, cancel)()
		hub.ServeEvents(w, r.WithContext(ctx), live.Options{}, live.Stream(stream))
		return errNoEvents
	}, err
}

// eventWriter takes a hub's event stream (see package sse), and sends each of its messages in JSON. So a
// socket has the same ids and promises as an event stream.
type eventWriter struct {
	*recorder // its body is the incomplete message
	send      func([]byte) error
	following func() // nil: it was called
}

// Write implements http.ResponseWriter.
func (w *eventWriter) Write(p []byte) (int, error) {
	rest := append(w.body, p...)
	for {
		text, after, complete := bytes.Cut(rest, []byte("\n\n"))
		if !complete {
			w.body = append([]byte(nil), rest...) // an idle socket keeps no buffer
			return len(p), nil
		}
		if m := socketMessageOf(text); m != nil {
			if err := w.send(m); err != nil {
				return 0, err
			}
			if w.following != nil {
				w.following()
				w.following = nil
			}
		}
		rest = after
	}
}

// Flush implements http.Flusher.
func (w *eventWriter) Flush() {}

// socketMessageOf translates one message of an event stream. It returns nil for a message without an id.
func socketMessageOf(text []byte) []byte {
	var id, data []byte
	isReset := false
	for line := range bytes.SplitSeq(text, []byte("\n")) {
		switch name, value, _ := bytes.Cut(line, []byte(": ")); string(name) {
		case "id":
			id = value
		case "data":
			data = value
		case "event":
			isReset = true
		}
	}
	if id == nil {
		return nil
	}
	m := event.AppendQuoted([]byte(`{"last":`), string(id))
	switch {
	case isReset:
		m = event.AppendQuoted(append(m, `,"reset":`...), string(data))
	case data != nil:
		m = append(append(m, `,"event":`...), data...)
	}
	return append(m, '}')
}
