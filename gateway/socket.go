package gateway

import (
	"bytes"
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"io"
	"maps"
	"mime"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/ws"
	"github.com/edri-io/edri/internal/format/spans"
)

const (
	// maxMessage leaves room for the members beside a message's data.
	maxMessage = limits.MaxBody + 4<<10
	// maxMessageID is the size of a message's id in JSON.
	maxMessageID = 255
	// maxUnanswered is how many messages of a socket are handled at a time. Further messages stay unread.
	maxUnanswered = 16
	// drainTime is how long a closing socket waits for the answers to its messages.
	drainTime = 5 * time.Second
)

// message is what the client of a socket sends.
type message struct {
	ID   json.RawMessage `json:"id"`
	Type string          `json:"type"`
	Key  string          `json:"key"`
	Data json.RawMessage `json:"data"`
}

// socketAnswer is the answer to a message: the status and the body that an HTTP route would give.
type socketAnswer struct {
	ID         json.RawMessage `json:"id"`
	Status     int             `json:"status"`
	Replayed   bool            `json:"replayed,omitempty"`
	Data       json.RawMessage `json:"data,omitempty"`
	Text       string          `json:"text,omitempty"`
	DataBase64 []byte          `json:"dataBase64,omitempty"`
	Problem    json.RawMessage `json:"problem,omitempty"`
}

// socket is a client's WebSocket to a route with the option socket.
type socket struct {
	*guardedConn
	x     *exchange
	route *sitedef.Route
	conn  *ws.Conn
	slots chan struct{} // one for each unanswered message
}

// serveSocket upgrades the request, and serves the WebSocket until it ends.
func (x *exchange) serveSocket(rt *sitedef.Route) error {
	if !headers.IsWebSocket(x.r) {
		return x.needUpgrade()
	}
	serveEvents, err := x.socketEvents(rt)
	if err != nil {
		return err
	}
	session, err := x.guardConn(rt)
	if err != nil {
		return err
	}
	defer session.close()
	defer x.credential.add(session, x.client)()
	conn := ws.Accept(x.w, x.r, maxMessage)
	if conn == nil {
		return nil
	}
	s := &socket{guardedConn: session, x: x, route: rt, conn: conn, slots: make(chan struct{}, maxUnanswered)}
	work, endWork := context.WithCancel(x.r.Context()) // messages outlast the session by up to drainTime
	defer endWork()
	read := func() { s.workers.Go(func() { s.end(s.read(work)) }) }
	if serveEvents == nil {
		read()
	} else {
		s.end(serveEvents(s.ctx, conn, read)) // so the client gets the events that its first message causes
	}
	<-s.ctx.Done()
	s.drain()
	x.log().closeSocket(conn, context.Cause(s.ctx))
	return nil
}

func (x *exchange) needUpgrade() error {
	x.w.Header().Set("Upgrade", "websocket")
	return problems.Refusal{Status: http.StatusUpgradeRequired, Detail: "the request must upgrade to WebSocket; a proxy must pass on the headers Upgrade and Connection"}
}

// read handles the client's messages until the session ends. Notifications are recorded in the client's
// order. Requests run side by side, so that a slow one delays no other.
func (s *socket) read(work context.Context) error {
	for {
		text, binary, err := s.conn.Read()
		if err != nil {
			return errClientLeft
		}
		if binary {
			return closeReason{ws.Unsupported, "a message must be a text in JSON"}
		}
		select {
		case s.slots <- struct{}{}:
		case <-s.ctx.Done():
			return nil
		}
		if s.ctx.Err() != nil {
			<-s.slots
			return nil
		}
		m, rt, err := parseMessage(s.route, text)
		handle := func() {
			defer func() { <-s.slots }()
			if err == nil && s.x.site.Accounts != nil && s.x.user != nil { // a logout holds at once, as for HTTP
				if err = s.x.admitAgain(work, s.route); err != nil {
					s.end(err)
				}
			}
			if s.conn.Write(s.x.answerMessage(work, m, rt, err), false) != nil {
				s.end(errClientLeft)
			}
		}
		if err == nil && rt.Request != nil {
			s.workers.Go(handle)
		} else {
			handle()
		}
	}
}

// drain waits until all messages have their answers, or for drainTime.
func (s *socket) drain() {
	timeout := time.After(drainTime)
	for range maxUnanswered {
		select {
		case s.slots <- struct{}{}:
		case <-timeout:
			return
		}
	}
}

// parseMessage returns a message and the route of its type. With an error, the message may still have its id.
func parseMessage(rt *sitedef.Route, text []byte) (m message, _ *sitedef.Route, _ error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	err := d.Decode(&m)
	if len(m.ID) > maxMessageID {
		return message{}, nil, event.TooLarge("id in bytes", int64(len(m.ID)), maxMessageID)
	}
	if err != nil || len(bytes.TrimSpace(text[d.InputOffset():])) > 0 {
		return m, nil, event.Errorf(event.CodeInvalid, "a message must be a JSON object with the members id, type, data and key; type and key are strings")
	}
	if len(m.Data) > limits.MaxBody {
		return m, nil, event.TooLarge("data in bytes", int64(len(m.Data)), limits.MaxBody)
	}
	if rt.Socket[m.Type] == nil {
		names := strings.Join(slices.Sorted(maps.Keys(rt.Socket)), ", ")
		return m, nil, problems.Refusal{Status: http.StatusNotFound, Detail: fmt.Sprintf("this socket does not take the type %.100q; it takes [%s]", m.Type, names)}
	}
	return m, rt.Socket[m.Type], nil
}

// answerMessage handles a message as a POST to the route of its type, unless it is wrong.
func (x *exchange) answerMessage(ctx context.Context, m message, rt *sitedef.Route, wrong error) []byte {
	var span spans.Span
	if spans.On() {
		ctx, span = startMessageSpan(ctx, m, rt)
	}
	r := x.r.Clone(ctx)
	r.Method, r.Body = http.MethodPost, http.NoBody
	if len(m.Data) > 0 && !bytes.Equal(m.Data, eventdata.Null) {
		r.Body = io.NopCloser(bytes.NewReader(m.Data))
	}
	r.Header["Content-Type"], r.Header["Accept"], r.Header[headers.IdempotencyKey] = headers.TypeJSON, headers.TypeJSON, []string{m.Key}
	if rt != nil {
		r.URL.RawQuery = rt.OwnQuery(x.r)
	}
	w := newRecorder()
	posted := &exchange{servedSite: x.servedSite, w: w, r: r, id: rand.Text(), prefix: x.prefix, user: x.user}
	defer posted.end()
	err := wrong
	switch {
	case !x.rate.Allows(r):
		err = errRate
	case err == nil:
		err = posted.follow(rt)
	}
	if err != nil {
		posted.fail(err)
	}
	if span != nil {
		endWithStatus(span, w.status)
	}
	return eventdata.JSON(w.socketAnswer(m.ID))
}

func (r *recorder) socketAnswer(id json.RawMessage) socketAnswer {
	a := socketAnswer{ID: id, Status: r.status, Replayed: r.header.Get(headers.Replayed) != ""}
	switch media, _, _ := mime.ParseMediaType(r.header.Get("Content-Type")); {
	case !utf8.Valid(r.body):
		a.DataBase64 = r.body
	case !event.IsJSONType(media) || !json.Valid(r.body):
		a.Text = string(r.body)
	case media == headers.ContentProblem:
		a.Problem = r.body
	default:
		a.Data = r.body
	}
	return a
}
