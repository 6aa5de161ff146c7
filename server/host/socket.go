package host

import (
	"bufio"
	"context"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/event"
)

// Path is where a host is reached.
const Path = "/v1/work"

// closeTime is how long the SDK may take to read the last lines and to close its side.
const closeTime = time.Second

// Check returns why a request cannot become a worker's connection, or nil.
func Check(r *http.Request) *event.Error {
	switch {
	case len(r.Header.Values("Origin")) > 0:
		return event.Errorf(event.CodeDenied, "the request has an Origin header: a web page must not become a worker")
	case !strings.EqualFold(r.Header.Get("Upgrade"), "websocket"):
		return event.Errorf(event.CodeInvalid, "%s is a WebSocket over HTTP/1.1; a proxy must pass the headers Upgrade and Connection on", Path)
	}
	return nil
}

// Accept upgrades a request that has passed Check, and returns its stream of lines. Each Write is one
// message. If the upgrade fails, Accept answers the request and returns nil.
func Accept(w http.ResponseWriter, r *http.Request) io.ReadWriteCloser {
	s := new(socket)
	ws, err := websocket.Accept(hijacker{w, s}, r, nil)
	if err != nil {
		return nil
	}
	ws.SetReadLimit(-1) // lines are limited instead
	s.ws = ws
	return s
}

// socket is a WebSocket as a stream. Close ends its calls, so they need no context.
type socket struct {
	ws      *websocket.Conn
	raw     net.Conn
	message io.Reader // that is being read; nil: none
}

// hijacker notes the connection that the library takes over.
type hijacker struct {
	http.ResponseWriter
	socket *socket
}

// Hijack implements http.Hijacker.
func (h hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	raw, buffers, err := http.NewResponseController(h.ResponseWriter).Hijack()
	h.socket.raw = raw
	return raw, buffers, err
}

// Read implements io.Reader.
func (s *socket) Read(p []byte) (n int, err error) {
	for n == 0 && err == nil {
		if s.message == nil {
			if _, s.message, err = s.ws.Reader(context.Background()); err != nil {
				return 0, err
			}
		}
		if n, err = s.message.Read(p); err == io.EOF {
			s.message, err = nil, nil
		}
	}
	return n, err
}

// Write implements io.Writer.
func (s *socket) Write(p []byte) (int, error) {
	if err := s.ws.Write(context.Background(), websocket.MessageText, p); err != nil {
		return 0, err
	}
	return len(p), nil
}

// Close implements io.Closer. It waits for the other side: unread bytes would reset the connection, and
// the SDK could lose the host's bye.
func (s *socket) Close() error {
	cut := time.AfterFunc(closeTime, func() { _ = s.raw.Close() })
	defer cut.Stop()
	return s.ws.Close(websocket.StatusNormalClosure, "")
}
