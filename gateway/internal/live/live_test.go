package live

import (
	"bufio"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/servertest"
)

// site is a hub on a real node, whose events a server gives out: /?stream=NAME and /?prefix=BEGINNING.
type site struct {
	t      testing.TB
	node   string
	client *client.Client
	hub    *Hub
	url    string
}

func newSite(t testing.TB, cfg Config) *site {
	t.Helper()
	return siteOn(t, servertest.Node(t, nil), cfg)
}

// siteOn adds a gateway to a node.
func siteOn(t testing.TB, node string, cfg Config) *site {
	t.Helper()
	cfg.Client = connect(t, client.Config{Servers: []string{node}})
	s := siteWith(t, cfg)
	s.node = node
	return s
}

func connect(t testing.TB, cfg client.Config) *client.Client {
	t.Helper()
	c, err := client.New(cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { c.Close() })
	return c
}

// siteWith makes a gateway with the client in cfg.
func siteWith(t testing.TB, cfg Config) *site {
	s := &site{t: t, client: cfg.Client, hub: New(cfg)}
	t.Cleanup(s.hub.Close)
	s.url = s.serve(func(w http.ResponseWriter, r *http.Request) {
		var channels []Channel
		for _, name := range r.URL.Query()["stream"] {
			channels = append(channels, Stream(name))
		}
		for _, prefix := range r.URL.Query()["prefix"] {
			channels = append(channels, Streams(prefix))
		}
		s.hub.ServeEvents(w, r, Options{}, channels...)
	})
	return s
}

// smallBuffer makes sockets full soon, so that writes are partial.
const smallBuffer = 16 << 10

func (s *site) serve(h http.HandlerFunc) (url string) {
	server := httptest.NewUnstartedServer(h)
	server.Config.ConnState = func(c net.Conn, state http.ConnState) {
		if state == http.StateNew {
			_ = c.(*net.TCPConn).SetWriteBuffer(smallBuffer)
		}
	}
	server.Start()
	s.t.Cleanup(server.Close)
	return server.URL
}

// append adds events to a stream and returns the place of the last. The data of each is its number in
// the stream, from 1.
func (s *site) append(stream string, first, n int) ID {
	s.t.Helper()
	ctx := testContext(s.t)
	var last event.Position
	for n > 0 {
		var ops []client.Op
		for range min(n, 500) {
			ops = append(ops, client.AppendOp(stream, event.ExpectAny, event.Event{
				ID: strconv.Itoa(first), Source: "/" + stream, Type: "test.made", Data: []byte(strconv.Itoa(first)),
			}))
			first++
		}
		n -= len(ops)
		done, err := s.client.Commit(ctx, ops...)
		if err != nil {
			s.t.Fatal(err)
		}
		last = done.Position
	}
	now, err := s.hub.Now(ctx)
	if err != nil {
		s.t.Fatal(err)
	}
	return ID{now.Epoch, last}
}

func testContext(t testing.TB) context.Context {
	ctx, cancel := context.WithTimeout(t.Context(), 3*time.Minute)
	t.Cleanup(cancel)
	return ctx
}

// message is one of an event stream.
type message struct{ event, id, data string }

// reader reads an event stream as a browser does.
type reader struct {
	t      testing.TB
	conn   net.Conn
	lines  *bufio.Scanner
	last   string // id
	status int
}

// follow connects to a URL. last goes into the header Last-Event-ID; "": none.
func follow(t testing.TB, url, last string) *reader {
	t.Helper()
	address, path, _ := strings.Cut(strings.TrimPrefix(url, "http://"), "/")
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })
	_ = conn.SetDeadline(time.Now().Add(time.Minute))
	_ = conn.(*net.TCPConn).SetReadBuffer(smallBuffer)
	header := ""
	if last != "" {
		header = "Last-Event-ID: " + last + "\r\n"
	}
	fmt.Fprintf(conn, "GET /%s HTTP/1.1\r\nHost: x\r\n%s\r\n", path, header)
	r := &reader{t: t, conn: conn, lines: bufio.NewScanner(conn), last: last}
	r.lines.Buffer(nil, 8<<20)
	if r.lines.Scan() {
		_, _ = fmt.Sscanf(r.lines.Text(), "HTTP/1.1 %d", &r.status)
	}
	for r.lines.Scan() && r.lines.Text() != "" {
	}
	return r
}

// next returns the next message with data; false: the stream is over.
func (r *reader) next() (message, bool) {
	var m message
	for r.lines.Scan() {
		name, value, _ := strings.Cut(r.lines.Text(), ": ")
		switch name {
		case "event":
			m.event = value
		case "data":
			m.data = value
		case "id":
			m.id = value
		case "":
			if m.id != "" {
				r.last = m.id
			}
			if m.data != "" {
				return m, true
			}
			m = message{}
		}
	}
	return m, false
}

// number returns the number of the next event, which must be one.
func (r *reader) number() int {
	r.t.Helper()
	m, ok := r.next()
	if !ok || m.event != "" {
		r.t.Fatalf("got %+v and %v, want an event", m, r.lines.Err())
	}
	var e event.Recorded
	if err := e.UnmarshalJSON([]byte(m.data)); err != nil {
		r.t.Fatalf("%s: %v", m.data, err)
	}
	if want := "-" + e.Position.String(); !strings.HasSuffix(m.id, want) {
		r.t.Fatalf("got id %s of the event at %d", m.id, e.Position)
	}
	n, err := strconv.Atoi(e.ID)
	if err != nil {
		r.t.Fatal(err)
	}
	return n
}

// wantNumbers reads events with the numbers from first to last.
func (r *reader) wantNumbers(first, last int) {
	r.t.Helper()
	for want := first; want <= last; want++ {
		if got := r.number(); got != want {
			r.t.Fatalf("got event %d, want %d", got, want)
		}
	}
}

func (r *reader) wantReset(why event.Code) {
	r.t.Helper()
	if m, ok := r.next(); !ok || m.event != "reset" || m.data != string(why) {
		r.t.Fatalf("got %+v, want a reset with %s", m, why)
	}
}
