package gateway

import (
	"context"
	"errors"
	"io"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/tunnelwire"
	"github.com/edri-io/edri/gateway/internal/ws"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/schema"
)

// errTunnelEnded is the cause of a session whose tunnel has ended well.
var errTunnelEnded = closeReason{ws.Normal, ""}

// tunnelSocket joins a WebSocket to a tunnel.
type tunnelSocket struct {
	*guardedConn
	log    connectionLog
	conn   *ws.Conn
	tunnel *tunnel
	next   func() (schema.Message, error)
}

// tunnelBySocket upgrades the request, and serves the WebSocket until it ends. The tunnel opens after the
// upgrade, because a browser hides the reason for a failed upgrade from its page.
func (x *exchange) tunnelBySocket(rt *sitedef.Route, call tunnelCall) error {
	restarts := headers.Offers(x.r, tunnelwire.RestartProtocol)
	numbered := restarts || headers.Offers(x.r, tunnelwire.Protocol)
	limit := int64(limits.MaxBody)
	switch {
	case numbered && call.options.Key == "":
		return errNeedsKey
	case numbered:
		limit, call.options.Confirm = tunnelwire.MaxNumberedMessage, true
	default:
		call.options.Key, call.options.After, call.resumes = "", 0, false
	}
	session, err := x.guardConn(rt)
	if err != nil {
		return err
	}
	defer session.close()
	conn := ws.Accept(x.w, x.r, limit, tunnelwire.RestartProtocol, tunnelwire.Protocol)
	if conn == nil {
		return nil
	}
	s := &tunnelSocket{guardedConn: session, log: x.log(), conn: conn}
	t, detach, err := call.open(s.ctx, x.servedSite)
	if err != nil {
		s.end(err)
	} else {
		defer detach()
		var tell func(uint64, tunnelwire.Restart)
		if restarts {
			tell = s.writeRestart
		}
		s.tunnel, s.next = t, outputOf(t, call, tell)
	}
	if numbered {
		s.serveNumbered()
	} else {
		s.servePlain()
	}
	return nil
}

// servePlain passes on each message as it is. The tunnel ends with the connection.
func (s *tunnelSocket) servePlain() {
	if s.tunnel != nil {
		defer breakOff(s.tunnel) // does nothing after leave
		s.workers.Go(func() { s.end(s.readPlain()) })
		s.workers.Go(func() { s.end(s.writePlain()) })
	}
	<-s.ctx.Done()
	cause := context.Cause(s.ctx)
	s.log.closeSocket(s.conn, cause)
	if (cause == error(errGoodbye) || cause == error(errClientLeft)) && s.tunnel.Kept() {
		s.leave(cause == error(errGoodbye))
	}
}

// leave stores the client's messages, and leaves the tunnel to its handler. The handler gets the end of the input only
// if the client has said that it is complete.
func (s *tunnelSocket) leave(complete bool) {
	defer s.tunnel.Detach()
	defer time.AfterFunc(limits.AnswerTime, s.tunnel.Detach).Stop()
	if complete {
		_ = s.tunnel.CloseSend() // fails only if the tunnel has ended
	}
	_, _ = s.tunnel.Flush() // the client is gone, so nobody can be told
}

// readPlain sends the client's messages to the handler. After a goodbye, the handler has drainTime to read the rest,
// unless the tunnel is kept.
func (s *tunnelSocket) readPlain() error {
	for {
		data, binary, err := s.conn.Read()
		if ws.IsGoodbye(err) && s.tunnel.Kept() {
			return errGoodbye
		}
		if ws.IsGoodbye(err) && s.tunnel.CloseSend() == nil {
			_ = timing.Sleep(s.ctx, drainTime)
		}
		if err != nil {
			return errClientLeft
		}
		m := schema.Message{Kind: schema.MessageText, Data: data}
		if binary {
			m.Kind = schema.MessageBytes
		}
		if err := s.tunnel.Send(m); isRefusedInput(err) {
			return err
		}
	}
}

// isRefusedInput reports whether an error of sending is about the message. Other errors mean that the
// tunnel has ended. The client then gets the rest of the output first, and the reason after it.
func isRefusedInput(err error) bool {
	code := event.CodeOf(err)
	return err != nil && (code == event.CodeInvalid || code == event.CodeTooLarge || code == event.CodeQuotaExceeded)
}

// writePlain sends the handler's messages to the client, and returns why the tunnel has ended.
func (s *tunnelSocket) writePlain() error {
	for {
		m, err := s.next()
		if err == nil && m.Kind != schema.MessageFile {
			if s.conn.Write(m.Data, m.Kind == schema.MessageBytes || !utf8.Valid(m.Data)) != nil {
				s.conn.Close(errClientLeft.code, errClientLeft.reason) // the reader ends the session
				err = io.EOF
			}
		}
		if err != nil {
			return s.outcome(err)
		}
	}
}

// outcome returns why the tunnel has ended, given the error that has ended its output.
func (s *tunnelSocket) outcome(err error) error {
	if errors.Is(err, io.EOF) {
		err = s.tunnel.Wait()
	}
	if err == nil {
		return errTunnelEnded
	}
	return err
}
