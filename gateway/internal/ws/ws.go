package ws

import (
	"bufio"
	"context"
	"errors"
	"net"
	"net/http"
	"sync/atomic"
	"time"
	"unicode/utf8"

	"github.com/coder/websocket"
)

const (
	pingInterval = 25 * time.Second
	silenceTime  = 60 * time.Second
	writeTime    = 30 * time.Second
	closeTime    = 5 * time.Second
)

// Code tells the client why a connection ends (RFC 6455, 7.4).
type Code = websocket.StatusCode

// The codes that the gateway sends.
const (
	Normal      = websocket.StatusNormalClosure
	Unsupported = websocket.StatusUnsupportedData
	Refused     = websocket.StatusPolicyViolation
	Failed      = websocket.StatusInternalError
	Restart     = websocket.StatusServiceRestart
	TryLater    = websocket.StatusTryAgainLater
)

var errNotUTF8 = errors.New("a text message is not UTF-8")

// Conn is a WebSocket. Call Close when done.
type Conn struct {
	socket *websocket.Conn
	raw    net.Conn
	ping   *time.Timer
	closed atomic.Bool
}

// Accept upgrades a request, or answers it with an error and returns nil. The caller must have checked
// the origin. It chooses the first of the subprotocols that the client offers.
func Accept(w http.ResponseWriter, r *http.Request, maxMessageBytes int64, subprotocols ...string) *Conn {
	c := &Conn{}
	socket, err := websocket.Accept(hijacker{w, c}, r, &websocket.AcceptOptions{
		Subprotocols: subprotocols, InsecureSkipVerify: true,
		OnPongReceived: func(context.Context, []byte) { c.expectMore() },
	})
	if err != nil {
		return nil
	}
	socket.SetReadLimit(maxMessageBytes)
	c.socket = socket
	c.ping = time.AfterFunc(time.Hour, c.sendPing)
	c.ping.Reset(pingInterval) // after the assignment, which sendPing reads
	return c
}

// hijacker notes the connection that the library takes over.
type hijacker struct {
	http.ResponseWriter
	conn *Conn
}

// Hijack implements http.Hijacker.
func (h hijacker) Hijack() (net.Conn, *bufio.ReadWriter, error) {
	raw, buffers, err := http.NewResponseController(h.ResponseWriter).Hijack()
	h.conn.raw = raw
	return raw, buffers, err
}

// Subprotocol returns the chosen subprotocol, or "".
func (c *Conn) Subprotocol() string { return c.socket.Subprotocol() }

// Read returns the next message, which the caller owns. After an error, close the connection.
func (c *Conn) Read() (message []byte, binary bool, err error) {
	c.expectMore()
	kind, message, err := c.socket.Read(context.Background()) // the deadline and Close end it
	if err == nil && kind == websocket.MessageText && !utf8.Valid(message) {
		c.Close(websocket.StatusInvalidFramePayloadData, errNotUTF8.Error())
		return nil, false, errNotUTF8
	}
	return message, kind == websocket.MessageBinary, err
}

// IsGoodbye reports whether an error of Read means that the client has closed the connection on purpose.
func IsGoodbye(err error) bool {
	code := websocket.CloseStatus(err)
	return code == Normal || code == websocket.StatusNoStatusRcvd
}

// Write sends a message. A text must be UTF-8. After an error, close the connection.
func (c *Conn) Write(message []byte, binary bool) error {
	kind := websocket.MessageText
	if binary {
		kind = websocket.MessageBinary
	}
	ctx, cancel := context.WithTimeout(context.Background(), writeTime)
	defer cancel()
	return c.socket.Write(ctx, kind, message)
}

// Close tells the client why the connection ends, and waits up to 5 s for its reply. It ends all calls
// of Read and Write. Only the first call has an effect.
func (c *Conn) Close(code Code, reason string) {
	if c.closed.Swap(true) {
		return
	}
	c.ping.Stop()
	// The library discards the rest of a message without a timeout.
	cut := time.AfterFunc(closeTime, func() { _ = c.raw.Close() })
	defer cut.Stop()
	_ = c.socket.Close(code, reason) // the client may be gone
}

func (c *Conn) expectMore() {
	_ = c.raw.SetReadDeadline(time.Now().Add(silenceTime)) // if the connection is closed, the next read tells
}

func (c *Conn) sendPing() {
	ctx, cancel := context.WithTimeout(context.Background(), pingInterval)
	defer cancel()
	if !c.closed.Load() {
		c.ping.Reset(pingInterval)
		_ = c.socket.Ping(ctx) // without a pong, Read fails
	}
}
