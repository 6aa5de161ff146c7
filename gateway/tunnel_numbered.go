package gateway

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/ws"
	"github.com/edri-io/edri/internal/base/timing"
	"github.com/edri-io/edri/schema"
)

const (
	// tunnelProtocol is the subprotocol that numbers the messages, so that a client can resume.
	tunnelProtocol = "edri.tunnel.1"
	// restartProtocol is tunnelProtocol for a client that can take messages back.
	restartProtocol = "edri.tunnel.2"
	// maxNumberedMessage leaves room for the encoding of a message's data.
	maxNumberedMessage = 2 * maxBody
	// maxUnconfirmed is how many messages a client may send ahead of the gateway's confirmation. The gateway
	// always reads that many, and so sees the client's confirmations even if the handler reads nothing.
	maxUnconfirmed = 16
)

// numbered is a message of the subprotocol, in either direction. docs/gateway-sockets-reference.md has the rules.
type numbered struct {
	N          uint64          `json:"n,omitempty"`
	Data       json.RawMessage `json:"data,omitempty"`
	Text       *string         `json:"text,omitempty"`
	DataBase64 *[]byte         `json:"dataBase64,omitempty"`
	End        bool            `json:"end,omitempty"`
	Have       *uint64         `json:"have,omitempty"`
	Abort      bool            `json:"abort,omitempty"`
}

// numberedNotice is a message of the subprotocol that only the gateway sends.
type numberedNotice struct {
	N       uint64          `json:"n,omitempty"`
	File    json.RawMessage `json:"file,omitempty"`
	Restart *restartJSON    `json:"restart,omitempty"`
	Problem json.RawMessage `json:"problem,omitempty"`
}

// offers reports whether a client offers a subprotocol.
func offers(r *http.Request, protocol string) bool {
	for offered := range strings.SplitSeq(strings.Join(r.Header.Values("Sec-WebSocket-Protocol"), ","), ",") {
		if strings.EqualFold(strings.TrimSpace(offered), protocol) {
			return true
		}
	}
	return false
}

// errGoodbye is the cause of a session whose client has ended the tunnel.
var errGoodbye = closing{ws.Normal, "the client has ended the tunnel"}

// errAborted is the cause of a session whose client has aborted the tunnel.
var errAborted = closing{ws.Normal, "the client has aborted the tunnel"}

// serveNumbered speaks the subprotocol. The tunnel outlasts the connection, unless the client says goodbye.
func (s *tunnelSocket) serveNumbered() {
	input, forwarded := make(chan numbered, maxUnconfirmed), make(chan uint64, 1)
	if s.tunnel != nil {
		s.workers.Go(func() { s.end(s.readNumbered(input)) })
		s.workers.Go(func() { forwarded <- s.forward(input) })
		s.workers.Go(func() { s.end(s.writeNumbered()) })
	}
	<-s.ctx.Done()
	switch cause := context.Cause(s.ctx); {
	case cause == error(errGoodbye) && s.x.letsFinish(s.tunnel):
		s.x.closeSocket(s.conn, cause)
		defer time.AfterFunc(answerTime, s.tunnel.Detach).Stop() // ends a wait for the cluster
		sent := <-forwarded
		var err error
		for len(input) > 0 && err == nil {
			sent, err = s.pass(<-input, sent)
		}
		s.leave(err == nil)
	case cause == error(errAborted):
		_ = s.tunnel.Abort() // else the handler's own timeout ends it
		s.x.closeSocket(s.conn, cause)
	case cause == error(errGoodbye):
		_ = s.tunnel.Close() // else the handler's own timeout ends it
		s.x.closeSocket(s.conn, cause)
	case errors.As(cause, new(closing)) || mayResume(cause):
		s.x.closeSocket(s.conn, cause)
	default:
		_ = s.conn.Write(encoded(numberedNotice{Problem: s.x.tunnelProblem(cause)}), false) // the close code tells too
		s.conn.Close(ws.Refused, problemOf(cause).Title)
	}
}

// readNumbered reads the client's confirmations, and queues its other messages.
func (s *tunnelSocket) readNumbered(input chan<- numbered) error {
	for {
		text, binary, err := s.conn.Read()
		switch {
		case ws.IsGoodbye(err):
			return errGoodbye
		case err != nil:
			return errClientLeft
		case binary:
			return errNotNumbered
		}
		m, err := parseNumbered(text)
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

var errNotNumbered = event.Errorf(event.CodeInvalid, "a message must be a JSON object with have or abort, or with n and one of data, text, dataBase64 and end")

func parseNumbered(text []byte) (m numbered, _ error) {
	d := json.NewDecoder(bytes.NewReader(text))
	d.DisallowUnknownFields()
	if d.Decode(&m) != nil || len(bytes.TrimSpace(text[d.InputOffset():])) > 0 {
		return m, errNotNumbered
	}
	parts := 0
	for _, has := range []bool{m.Data != nil, m.Text != nil, m.DataBase64 != nil, m.End, m.Have != nil, m.Abort} {
		if has {
			parts++
		}
	}
	if parts != 1 || (m.N == 0) != (m.Have != nil || m.Abort) {
		return m, errNotNumbered
	}
	if size := len(m.message().Data); size > maxBody {
		return m, event.TooLarge("message in bytes", int64(size), maxBody)
	}
	return m, nil
}

func (m numbered) message() schema.Message {
	switch {
	case m.Text != nil:
		return schema.Message{Kind: schema.MessageText, Data: []byte(*m.Text)}
	case m.DataBase64 != nil:
		return schema.Message{Kind: schema.MessageBytes, Data: *m.DataBase64}
	}
	return schema.Message{Kind: schema.MessageJSON, Data: m.Data}
}

// forward sends the queued input to the handler, and tells the client how far it is safe. Its first
// confirmation says where the client must go on. It returns the number of the last message that it has sent.
func (s *tunnelSocket) forward(input <-chan numbered) uint64 {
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
func (s *tunnelSocket) pass(m numbered, sent uint64) (uint64, error) {
	switch {
	case m.N <= sent: // a repeat
		return sent, nil
	case m.N > sent+1:
		return sent, event.Errorf(event.CodeInvalid, "message %d follows message %d; send them in order", m.N, sent)
	case m.End:
		return m.N, s.tunnel.CloseSend()
	}
	return m.N, s.tunnel.Send(m.message())
}

// confirm waits until all input is safe, and tells the client its last number.
func (s *tunnelSocket) confirm() (uint64, error) {
	n, err := s.tunnel.Flush()
	if err == nil {
		err = s.write(encoded(numbered{Have: &n}))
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
func (s *tunnelSocket) writeRestart(number uint64, r restartJSON) {
	if s.write(encoded(numberedNotice{N: number, Restart: &r})) != nil {
		s.conn.Close(errClientLeft.code, errClientLeft.reason)
	}
}

// writeNumbered sends the handler's messages to the client, and returns why the tunnel has ended.
func (s *tunnelSocket) writeNumbered() error {
	for {
		m, err := s.next()
		if errors.Is(err, io.EOF) && s.write(encoded(numbered{End: true})) != nil {
			return errClientLeft
		}
		if err != nil {
			return s.outcome(err)
		}
		if s.write(encodeNumbered(m)) != nil {
			return errClientLeft
		}
	}
}

// encodeNumbered returns a handler's message in the subprotocol. Data that is not what its kind says goes as bytes.
func encodeNumbered(m schema.Message) []byte {
	switch checkedKind(m) {
	case schema.MessageText:
		text := string(m.Data)
		return encoded(numbered{N: m.Number, Text: &text})
	case schema.MessageJSON:
		return encoded(numbered{N: m.Number, Data: m.Data})
	case schema.MessageFile:
		return encoded(numberedNotice{N: m.Number, File: m.Data})
	}
	data := append([]byte{}, m.Data...) // nil would be null
	return encoded(numbered{N: m.Number, DataBase64: &data})
}

// checkedKind returns the kind of a message, or MessageBytes if its data does not fit the kind.
func checkedKind(m schema.Message) schema.MessageKind {
	if !utf8.Valid(m.Data) || (m.Kind == schema.MessageJSON || m.Kind == schema.MessageFile) && !json.Valid(m.Data) {
		return schema.MessageBytes
	}
	return m.Kind
}
