package gateway

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"io"
	"mime"
	"net/http"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/defaults"
	"github.com/edri-io/edri/internal/format/sse"
	"github.com/edri-io/edri/schema"
)

const (
	// frameHeader has the number of a message that a client posts, and ";end" for the end of its input.
	frameHeader = "Edri-Frame"
	// endID is the id of a stream's last event. An EventSource that comes back with it is told to stop.
	endID = "end"
	// beatInterval is how often a quiet stream gets a comment.
	beatInterval = 15 * time.Second
)

// tunnelByEvents sends a tunnel's output as server-sent events. The tunnel outlasts the connection.
func (x *exchange) tunnelByEvents(rt *route, call tunnelCall) error {
	switch last := x.r.Header.Get("Last-Event-ID"); {
	case call.options.Key == "":
		return errNeedsKey
	case last == endID:
		x.w.WriteHeader(http.StatusNoContent)
		return nil
	case last != "":
		if err := call.resumeAfter(last); err != nil {
			return err
		}
	}
	s, err := x.guardConn(rt)
	if err != nil {
		return err
	}
	defer s.close()
	t, detach, err := x.openTunnel(s.ctx, call)
	if mayResume(err) {
		return err
	}
	sse.SetHeader(x.w.Header())
	out := newPatientWriter(x.w)
	if err == nil {
		defer detach()
		events := make(chan []byte)
		s.workers.Go(func() { s.end(x.tunnelEvents(s.ctx, t, call, events)) })
		if !sendEvents(s.ctx, out, strconv.FormatUint(call.options.After, 10), events) {
			return nil
		}
		err = context.Cause(s.ctx)
	}
	if !errors.As(err, new(closing)) && !mayResume(err) && x.r.Context().Err() == nil {
		_ = out.write(appendEvent(nil, "problem", endID, string(x.tunnelProblem(err)))) // else the client comes back for it
	}
	return nil
}

// sendEvents writes a greeting, and then the events until ctx ends. It returns false if the client is gone.
func sendEvents(ctx context.Context, out patientWriter, lastID string, events <-chan []byte) bool {
	beat := time.NewTicker(beatInterval)
	defer beat.Stop()
	for text := append(sse.AppendGreeting(nil, sse.ID{}), "id: "+lastID+"\n\n"...); out.write(text) == nil; {
		select {
		case text = <-events:
		case <-beat.C:
			text = []byte(":\n\n")
		case <-ctx.Done():
			return true
		}
	}
	return false
}

// tunnelEvents turns the handler's messages into events, and returns why the tunnel has ended.
func (x *exchange) tunnelEvents(ctx context.Context, t *tunnel, call tunnelCall, events chan<- []byte) error {
	send := func(text []byte) {
		select {
		case events <- text:
		case <-ctx.Done():
		}
	}
	var tell func(uint64, restartJSON)
	if x.site.defaults >= defaults.V07 { // an EventSource ignores events that its page does not know
		tell = func(number uint64, r restartJSON) {
			send(appendEvent(nil, "restart", strconv.FormatUint(number, 10), string(encoded(r))))
		}
	}
	for next := outputOf(t, call, tell); ctx.Err() == nil; {
		m, err := next()
		if errors.Is(err, io.EOF) {
			send(appendEvent(nil, "end", endID, ""))
			return cmp.Or(t.Wait(), error(errTunnelEnded))
		}
		if err != nil {
			return err
		}
		send(eventOf(m))
	}
	return nil
}

func eventOf(m schema.Message) []byte {
	id := strconv.FormatUint(m.Number, 10)
	switch checkedKind(m) {
	case schema.MessageText, schema.MessageJSON:
		return appendEvent(nil, "", id, string(m.Data))
	case schema.MessageFile:
		return appendEvent(nil, "file", id, string(m.Data))
	}
	return appendEvent(nil, "bytes", id, base64.StdEncoding.EncodeToString(m.Data))
}

// dataLines keeps a text inside its event. The format has no way to send a carriage return.
var dataLines = strings.NewReplacer("\r\n", "\ndata: ", "\r", "\ndata: ", "\n", "\ndata: ")

func appendEvent(b []byte, name, id, data string) []byte {
	if name != "" {
		b = append(b, "event: "+name+"\n"...)
	}
	return append(b, "id: "+id+"\ndata: "+dataLines.Replace(data)+"\n\n"...)
}

// postFrame adds the request's body to the input of a tunnel. A repeat of the same number has no effect.
func (x *exchange) postFrame(of *route) error {
	key, err := x.tunnelKey(of)
	if err != nil {
		return err
	}
	if key == "" {
		return errNeedsKey
	}
	body, err := io.ReadAll(io.LimitReader(x.r.Body, maxBody+1))
	if err != nil {
		return bodyError(err)
	}
	m, end, err := parseFrame(x.r.Header.Get(frameHeader), x.r.Header.Get("Content-Type"), body)
	if err == nil {
		err = x.client.WriteTunnel(x.context(), key, m, end)
	}
	// A handler that returns at the end of its input may end the tunnel before it confirms that frame.
	if end && event.CodeOf(err) == event.CodeAlreadyAnswered {
		err = nil
	}
	if err == nil {
		x.w.WriteHeader(http.StatusNoContent)
	}
	return err
}

// parseFrame returns the message of a POST, or only its number if it ends the input.
func parseFrame(header, contentType string, body []byte) (m schema.Message, end bool, err error) {
	number, end := strings.CutSuffix(strings.ReplaceAll(header, " ", ""), ";end")
	if m.Number, err = strconv.ParseUint(number, 10, 64); err != nil || m.Number == 0 {
		return m, false, event.Errorf(event.CodeInvalid, `the header %s must have the message's number, from 1, such as "3", or "4;end" to end the input`, frameHeader)
	}
	media, _, _ := mime.ParseMediaType(contentType)
	switch m.Data = body; {
	case len(body) > maxBody:
		err = event.TooLarge("message in bytes", int64(len(body)), maxBody)
	case end && len(body) > 0:
		err = event.Errorf(event.CodeInvalid, "the end of the input must have no body")
	case end:
	case media != "" && event.IsJSONType(media):
		m.Kind = schema.MessageJSON
		if !json.Valid(body) || !utf8.Valid(body) {
			err = event.Errorf(event.CodeInvalid, "the body is not valid JSON in UTF-8")
		}
	case strings.HasPrefix(media, "text/"):
		m.Kind = schema.MessageText
		if !utf8.Valid(body) {
			err = event.Errorf(event.CodeInvalid, "the body is not UTF-8")
		}
	}
	return m, end, err
}
