package api

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/edri-io/edri/internal/base/slow"
)

// oneConn is a listener that has one connection.
type oneConn struct {
	conns chan net.Conn
	done  chan struct{}
}

func (l *oneConn) Accept() (net.Conn, error) {
	select {
	case c := <-l.conns:
		return c, nil
	case <-l.done:
		return nil, net.ErrClosed
	}
}

func (l *oneConn) Close() error   { close(l.done); return nil }
func (l *oneConn) Addr() net.Addr { return &net.TCPAddr{} }

// opening holds the first bytes from an HTTP/2 client: settings, the acknowledgement of
// the server's, and the fields of a POST of "/" to "m" in stream 1. A frame begins with
// its length, type, flags and stream.
const opening = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n" +
	"\x00\x00\x00\x04\x00\x00\x00\x00\x00" +
	"\x00\x00\x00\x04\x01\x00\x00\x00\x00" +
	"\x00\x00\x06\x01\x04\x00\x00\x00\x01\x83\x86\x84\x41\x01m"

// A peer that does not even answer a ping loses its stream in time: until then a lost
// member of a subscription may be given events.
func TestAPeerThatIsGoneWithoutAWordIsNoticed(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ended := make(chan struct{})
		server := NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			<-r.Context().Done()
			close(ended)
		}), Times{})
		ours, theirs := net.Pipe()
		l := &oneConn{conns: make(chan net.Conn, 1), done: make(chan struct{})}
		l.conns <- theirs
		served := make(chan error, 1)
		go func() { served <- server.Serve(l) }()
		go func() { // reads, and does not answer
			_, _ = io.Copy(io.Discard, ours)
		}()
		began := time.Now()
		if _, err := io.WriteString(ours, opening); err != nil {
			t.Fatal(err)
		}
		<-ended
		if after := time.Since(began); after > 11*time.Second { // docs/reference/delivery/subscriptions.md says 10 s
			t.Errorf("the stream ended after %v", after)
		}
		_ = ours.Close()
		if err := server.Close(); err != nil {
			t.Error(err)
		}
		if err := <-served; !errors.Is(err, http.ErrServerClosed) {
			t.Error(err)
		}
	})
}

// slowServer has short times, and answers each line of a request with that line.
func slowServer(t *testing.T) (address string) {
	t.Helper()
	server := NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/echo" {
			return // without reading the body
		}
		control := http.NewResponseController(w)
		_ = control.EnableFullDuplex()
		for lines := bufio.NewScanner(r.Body); lines.Scan(); {
			_, _ = fmt.Fprintln(w, lines.Text())
			_ = control.Flush()
		}
	}), Times{Headers: 50 * time.Millisecond, Idle: 50 * time.Millisecond})
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	served := make(chan error, 1)
	go func() { served <- server.Serve(listener) }()
	t.Cleanup(func() {
		_ = server.Close()
		<-served
	})
	return listener.Addr().String()
}

// Connections that say nothing, or not enough, are closed. Streams live on.
func TestSlowConnectionsEndAndStreamsDoNot(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	address := slowServer(t)
	protocols := new(http.Protocols)
	protocols.SetUnencryptedHTTP2(true)
	transport := &http.Transport{Protocols: protocols}
	defer transport.CloseIdleConnections()
	body, lines := io.Pipe()
	response, err := (&http.Client{Transport: transport}).Post("http://"+address+"/echo", "text/plain", io.MultiReader(strings.NewReader("a\n"), body))
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	defer lines.Close() // before the response, which waits for the end of the request
	answers := bufio.NewReader(response.Body)
	echo := func() {
		t.Helper()
		if line, err := answers.ReadString('\n'); line != "a\n" {
			t.Errorf("the stream answers %q, %v", line, err)
		}
	}
	echo()
	const get, post = "GET / HTTP/1.1\r\nHost: m\r\n\r\n", "POST / HTTP/1.1\r\nHost: m\r\nContent-Length: 100\r\n\r\n"
	for name, begin := range map[string]string{
		"that says nothing":                    "",
		"with half a header":                   get[:20],
		"with half the beginning of HTTP/2":    opening[:20],
		"that is idle after a request":         get,
		"that does not send the body":          post + "half",
		"that is idle, of HTTP/2":              opening[:24+9+9],
		"that begins the header again, slowly": get + get[:20],
	} {
		conn, err := net.Dial("tcp", address)
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		if err := conn.SetDeadline(time.Now().Add(20 * time.Second)); err != nil {
			t.Fatal(err)
		}
		if _, err := io.WriteString(conn, begin); err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(conn); errors.Is(err, os.ErrDeadlineExceeded) {
			t.Errorf("a connection %s stays open", name)
		}
	}
	if _, err := io.WriteString(lines, "a\n"); err != nil {
		t.Fatal(err)
	}
	echo()
}

// The headers of HTTP/2 may come in several frames, between which there are no others. Whoever sends
// a part alone cannot answer a ping.
func TestHalfTheHeadersOfHTTP2EndAConnection(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		server := NewServer(http.NotFoundHandler(), Times{})
		ours, theirs := net.Pipe()
		l := &oneConn{conns: make(chan net.Conn, 1), done: make(chan struct{})}
		l.conns <- theirs
		served := make(chan error, 1)
		go func() { served <- server.Serve(l) }()
		ended := make(chan struct{})
		go func() {
			defer close(ended)
			_, _ = io.Copy(io.Discard, ours)
		}()
		began := time.Now()
		half := strings.Replace(opening, "\x01\x04\x00\x00\x00\x01", "\x01\x00\x00\x00\x00\x01", 1) // without "end of headers"
		if _, err := io.WriteString(ours, half); err != nil {
			t.Fatal(err)
		}
		<-ended
		if after := time.Since(began); after > pingAfter+pingTimeout+time.Second {
			t.Errorf("the connection ended after %v", after)
		}
		_ = server.Close()
		<-served
	})
}
