package gateway

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/tunnelwire"
	"github.com/edri-io/edri/internal/format/sse"
)

const (
	// endID is the id of a stream's last event. An EventSource that comes back with it is told to stop.
	endID = "end"
	// beatInterval is how often a quiet stream gets a comment.
	beatInterval = 15 * time.Second
)

// tunnelByEvents sends a tunnel's output as server-sent events. The tunnel outlasts the connection.
func (x *exchange) tunnelByEvents(rt *sitedef.Route, call tunnelCall) error {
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
	t, detach, err := call.open(s.ctx, x.servedSite)
	if mayResume(err) {
		return err
	}
	sse.SetHeader(x.w.Header())
	out := newPatientWriter(x.w)
	if err == nil {
		defer detach()
		events := make(chan []byte)
		s.workers.Go(func() { s.end(tunnelEvents(s.ctx, t, call, events)) })
		if !sendEvents(s.ctx, out, strconv.FormatUint(call.options.After, 10), events) {
			return nil
		}
		err = context.Cause(s.ctx)
	}
	if !errors.As(err, new(closeReason)) && !mayResume(err) && x.r.Context().Err() == nil {
		_ = out.write(tunnelwire.AppendEvent(nil, "problem", endID, string(x.log().tunnelProblem(err)))) // else the client comes back for it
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
func tunnelEvents(ctx context.Context, t *tunnel, call tunnelCall, events chan<- []byte) error {
	send := func(text []byte) {
		select {
		case events <- text:
		case <-ctx.Done():
		}
	}
	tell := func(number uint64, r tunnelwire.Restart) {
		send(tunnelwire.AppendEvent(nil, "restart", strconv.FormatUint(number, 10), string(eventdata.JSON(r))))
	}
	for next := outputOf(t, call, tell); ctx.Err() == nil; {
		m, err := next()
		if errors.Is(err, io.EOF) {
			send(tunnelwire.AppendEvent(nil, "end", endID, ""))
			return cmp.Or(t.Wait(), error(errTunnelEnded))
		}
		if err != nil {
			return err
		}
		send(tunnelwire.EventOf(m))
	}
	return nil
}

// postFrame adds the request's body to the input of a tunnel. A repeat of the same number has no effect.
func (x *exchange) postFrame(of *sitedef.Route) error {
	key, err := x.tunnelKey(of)
	if err != nil {
		return err
	}
	if key == "" {
		return errNeedsKey
	}
	body, err := io.ReadAll(io.LimitReader(x.r.Body, limits.MaxBody+1))
	if err != nil {
		return receive.BodyError(err)
	}
	m, end, err := tunnelwire.ParseFrame(x.r.Header.Get(tunnelwire.FrameHeader), x.r.Header.Get("Content-Type"), body)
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
