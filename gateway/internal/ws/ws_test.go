package ws

import (
	"context"
	"net"
	"net/http"
	"testing"
	"testing/synctest"
	"time"

	"github.com/coder/websocket"
)

// pipes is a listener whose connections are in memory, so that their deadlines run on virtual time.
type pipes chan net.Conn

func (p pipes) Accept() (net.Conn, error) {
	if conn, ok := <-p; ok {
		return conn, nil
	}
	return nil, net.ErrClosed
}
func (p pipes) Close() error   { close(p); return nil }
func (p pipes) Addr() net.Addr { return &net.TCPAddr{} }

// connect returns both ends of a WebSocket, and the client's connection below it.
func connect(t *testing.T) (*Conn, *websocket.Conn, net.Conn) {
	t.Helper()
	accepted, port := make(chan *Conn, 1), make(pipes)
	server := &http.Server{WriteTimeout: time.Second, Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		accepted <- Accept(w, r, 100)
	})}
	go func() { _ = server.Serve(port) }()
	ours, theirs := net.Pipe()
	port <- theirs
	transport := &http.Transport{DialContext: func(context.Context, string, string) (net.Conn, error) { return ours, nil }}
	client, _, err := websocket.Dial(t.Context(), "ws://site/", &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}})
	if err != nil {
		t.Fatal(err)
	}
	conn := <-accepted
	t.Cleanup(func() { _ = client.CloseNow(); conn.Close(Normal, ""); _ = server.Close() })
	return conn, client, ours
}

func TestAQuietClientStaysWhileItAnswersPings(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		conn, client, _ := connect(t)
		go func() { _, _, _ = client.Read(t.Context()) }() // sends the pongs
		time.AfterFunc(time.Hour, func() { _ = client.Write(t.Context(), websocket.MessageText, []byte("hello")) })
		if got, _, err := conn.Read(); string(got) != "hello" {
			t.Errorf("got %q, %v", got, err)
		}
	})
}

func TestSilentAndSlowClientsAreDisconnected(t *testing.T) {
	const halfMessage = "\x81\x85\x00\x00\x00\x00he" // of five bytes
	discard := func(raw net.Conn) {
		for b := make([]byte, 100); ; {
			if _, err := raw.Read(b); err != nil {
				return
			}
		}
	}
	for name, c := range map[string]struct {
		within time.Duration
		use    func(*Conn, net.Conn) error
	}{
		"no pong": {silenceTime, func(c *Conn, raw net.Conn) error {
			go discard(raw)
			_, _, err := c.Read()
			return err
		}},
		"half a message": {silenceTime, func(c *Conn, raw net.Conn) error {
			go func() { _, _ = raw.Write([]byte(halfMessage)); discard(raw) }()
			_, _, err := c.Read()
			return err
		}},
		"does not read": {writeTime, func(c *Conn, _ net.Conn) error { return c.Write([]byte("hello"), false) }},
		"half a message instead of a goodbye": {closeTime, func(c *Conn, raw net.Conn) error {
			go discard(raw)
			go func() { _, _ = raw.Write([]byte(halfMessage)) }()
			c.Close(Normal, "")
			return net.ErrClosed
		}},
	} {
		synctest.Test(t, func(t *testing.T) {
			conn, _, raw := connect(t)
			start := time.Now()
			if err := c.use(conn, raw); err == nil || time.Since(start) > c.within {
				t.Errorf("%s: got %v after %v, want an error within %v", name, err, time.Since(start), c.within)
			}
		})
	}
}
