package gateway

import (
	"context"
	"errors"
	"io"
	"time"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/tunnelwire"
	"github.com/edri-io/edri/gateway/internal/ws"
	"github.com/edri-io/edri/internal/base/timing"
)

// maxUnconfirmed is how many messages a client may send ahead of the gateway's confirmation. The gateway
// always reads that many, and so sees the client's confirmations even if the handler reads nothing.
const maxUnconfirmed = 16

// errGoodbye is the cause of a session whose client has ended the tunnel.
var errGoodbye = closeReason{ws.Normal, "the client has ended the tunnel"}

// errAborted is the cause of a session whose client has aborted the tunnel.
var errAborted = closeReason{ws.Normal, "the client has aborted the tunnel"}

// serveNumbered speaks the subprotocol. The tunnel outlasts the connection, unless the client says goodbye.
func (s *tunnelSocket) serveNumbered() {
	input, forwarded := make(chan tunnelwire.Numbered, maxUnconfirmed), make(chan uint64, 1)
	if s.tunnel != nil {
		s.workers.Go(func() { s.end(s.readNumbered(input)) })
		s.workers.Go(func() { forwarded <- s.forward(input) })
		s.workers.Go(func() { s.end(s.writeNumbered()) })
	}
	<-s.ctx.Done()
	switch cause := context.Cause(s.ctx); {
	case cause == error(errGoodbye) && s.tunnel.Kept():
		s.log.closeSocket(s.conn, cause)
		defer time.AfterFunc(limits.AnswerTime, s.tunnel.Detach).Stop() // ends a wait for the cluster
		sent := <-forwarded
		var err error
		for len(input) > 0 && err == nil {
			sent, err = s.pass(<-input, sent)
		}
		s.leave(err == nil)
	case cause == error(errAborted):
		_ = s.tunnel.Abort() // else the handler's own timeout ends it
		s.log.closeSocket(s.conn, cause)
	case cause == error(errGoodbye):
		_ = s.tunnel.Close() // else the handler's own timeout ends it
		s.log.closeSocket(s.conn, cause)
	case errors.As(cause, new(closeReason)) || mayResume(cause):
		s.log.closeSocket(s.conn, cause)
	default:
		_ = s.conn.Write(eventdata.JSON(tunnelwire.Notice{Problem: s.log.tunnelProblem(cause)}), false) // the close code tells too
		s.conn.Close(ws.Refused, problems.Of(cause).Title)
	}
}

// readNumbered reads the client's confirmations, and queues its other messages.
func (s *tunnelSocket) readNumbered(input chan<- tunnelwire.Numbered) error {
	for {
		text, binary, err := s.conn.Read()
		switch {
		case ws.IsGoodbye(err):
			return errGoodbye
		case err != nil:
			return errClientLeft
		case binary:
			return tunnelwire.ErrNotNumbered
		}
		m, err := tunnelwire.ParseNumbered(text)
		if err != nil {
			return err
		}
		if m.Abort {
			return errAborted
		}
		if m.Have != nil {
			s.tunnel.Confirm(*m.Have)
			continue
		}
		select {
		case input <- m:
		case <-s.ctx.Done():
			return nil
		}
	}
}

// forward sends the queued input to the handler, and tells the client how far it is safe. Its first
// confirmation says where the client must go on. It returns the number of the last message that it has sent.
func (s *tunnelSocket) forward(input <-chan tunnelwire.Numbered) uint64 {
	sent, err := s.confirm()
	for err == nil {
		select {
		case m := <-input:
			sent, err = s.pass(m, sent)
		case <-s.ctx.Done():
			return sent
		}
		if err == nil && len(input) == 0 {
			_, err = s.confirm()
		}
	}
	if isRefusedInput(err) || err == error(errClientLeft) {
		s.end(err)
		return sent
	}
	for { // the tunnel has ended, but the client's confirmations must still be read
		select {
		case <-input:
		case <-s.ctx.Done():
			return sent
		}
	}
}

// pass sends a message of the client that follows the message sent, and returns the number of the last message then.
func (s *tunnelSocket) pass(m tunnelwire.Numbered, sent uint64) (uint64, error) {
	switch {
	case m.N <= sent: // a repeat
		return sent, nil
	case m.N > sent+1:
		return sent, event.Errorf(event.CodeInvalid, "message %d follows message %d; send them in order", m.N, sent)
	case m.End:
		return m.N, s.tunnel.CloseSend()
	}
	return m.N, s.tunnel.Send(m.Message())
}

// confirm waits until all input is safe, and tells the client its last number.
func (s *tunnelSocket) confirm() (uint64, error) {
	n, err := s.tunnel.Flush()
	if err == nil {
		err = s.write(eventdata.JSON(tunnelwire.Numbered{Have: &n}))
	}
	return n, err
}

// write sends a message. If that fails, the client may have said goodbye, which the reader gets a moment to report.
func (s *tunnelSocket) write(message []byte) error {
	if s.conn.Write(message, false) == nil {
		return nil
	}
	_ = timing.Sleep(s.ctx, time.Second)
	return errClientLeft
}

// writeRestart tells the client to discard its last messages. If that fails, no later message may reach the client.
func (s *tunnelSocket) writeRestart(number uint64, r tunnelwire.Restart) {
	if s.write(eventdata.JSON(tunnelwire.Notice{N: number, Restart: &r})) != nil {
		s.conn.Close(errClientLeft.code, errClientLeft.reason)
	}
}

// writeNumbered sends the handler's messages to the client, and returns why the tunnel has ended.
func (s *tunnelSocket) writeNumbered() error {
	for {
		m, err := s.next()
		if errors.Is(err, io.EOF) && s.write(eventdata.JSON(tunnelwire.Numbered{End: true})) != nil {
			return errClientLeft
		}
		if err != nil {
			return s.outcome(err)
		}
		if s.write(tunnelwire.EncodeNumbered(m)) != nil {
			return errClientLeft
		}
	}
}
