package gateway_test

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/servertest"
)

// patience limits each wait of these tests.
const patience = time.Minute

// talk is the site of testdata/talk.txtar, with sockets, uploads and tunnels, on a cluster of its own.
type talk struct {
	*shop
	node      string   // its URL
	loggedOut sync.Map // sessions that the guard refuses
	gates     sync.Map // see gate
}

func openTalk(t *testing.T) *talk {
	t.Helper()
	s := newTalk(t)
	s.runHandlers(t)
	s.shop = s.another(t, s.dir, gateway.Options{})
	return s
}

// newTalk starts only the cluster, and applies the types.
func newTalk(t *testing.T) *talk {
	t.Helper()
	node := servertest.Node(t, nil)
	c, err := client.New(client.Config{Servers: []string{node}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	s := &talk{node: node, shop: &shop{dir: folderOf(t, "talk.txtar"), cluster: c, proceed: make(chan struct{})}}
	types, err := os.ReadFile(filepath.Join(s.dir, "types.yaml"))
	if err == nil {
		_, err = c.ApplyTypes(t.Context(), types, client.ApplyTypesOptions{})
	}
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// runHandlers runs the site's handlers until the test ends.
func (s *talk) runHandlers(t *testing.T) {
	t.Helper()
	s.run(t, "talk", func(m *managers.Manager) {
		managers.Handle(m, "session.check", s.checkSession)
		s.handleOrders(m)
		s.handleFiles(m)
		s.handleTunnels(m)
	})
}

// run runs a manager until the test ends.
func (s *talk) run(t *testing.T, name string, register func(*managers.Manager)) {
	t.Helper()
	m, err := managers.New(name, managers.Config{Concurrency: 50, Timeout: 2 * patience, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	register(m)
	var running sync.WaitGroup
	running.Go(func() { _ = m.Run(t.Context(), s.cluster) }) // until the test ends
	t.Cleanup(running.Wait)
	eventually(t, "the subscription exists", func() bool {
		_, err := s.cluster.Subscription(t.Context(), name, client.Linearizable)
		return err == nil
	})
}

// another starts a gateway on the same cluster.
func (s *talk) another(t *testing.T, dir string, o gateway.Options) *shop {
	t.Helper()
	o.Logger = slog.New(slog.NewTextHandler(t.Output(), nil))
	o.Spool = t.TempDir()
	h, err := gateway.Open(s.cluster, dir, o)
	if err != nil {
		t.Fatal(err)
	}
	h.RecheckEvery(200 * time.Millisecond)
	serving := httptest.NewUnstartedServer(nil)
	serving.Config = gateway.Server(h, slog.New(slog.DiscardHandler))
	serving.Start()
	t.Cleanup(serving.Close)
	t.Cleanup(h.Close)
	return &shop{url: serving.URL, dir: dir, cluster: s.cluster, handler: h, proceed: s.proceed}
}

// checkSession takes the cookie session as the user's name.
func (s *talk) checkSession(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
	var q struct{ Cookies map[string]string }
	err := json.Unmarshal(d.Data, &q)
	name := q.Cookies["session"]
	if _, out := s.loggedOut.Load(name); out || name == "" {
		e.RespondProblem(http.StatusUnauthorized, "Log in", "")
	} else {
		e.Respond(map[string]string{"user": name})
	}
	return e, err
}

func (s *talk) handleOrders(m *managers.Manager) {
	proceed := s.proceed
	managers.Handle(m, "order.place", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
		if e.Respond(map[string]any{"order": d.ID}); strings.Contains(string(d.Data), "13") {
			e.RespondProblem(http.StatusConflict, "Sold out", "")
		}
		return e, nil
	})
	managers.Handle(m, "order.slow", func(ctx context.Context, _ managers.Delivery) (e managers.Effects, _ error) {
		select {
		case <-proceed:
		case <-ctx.Done():
		}
		e.Respond("done")
		return e, nil
	})
	managers.Handle(m, "order.print", func(context.Context, managers.Delivery) (managers.Effects, error) {
		return managers.Effects{Response: &event.Event{Source: "/talk", Type: "order.printed", DataContentType: "image/png", Data: []byte{0x89}}}, nil
	})
}

// gate returns the channel of a name, by which a test and a handler wait for each other.
func (s *talk) gate(name string) chan struct{} {
	c, _ := s.gates.LoadOrStore(name, make(chan struct{}))
	return c.(chan struct{})
}

// meet waits until the other side has come to a gate too.
func (s *talk) meet(ctx context.Context, name string) error {
	select {
	case s.gate(name) <- struct{}{}:
	case <-s.gate(name):
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(patience):
		return fmt.Errorf("nobody has come to the gate %s", name)
	}
	return nil
}

func (s *talk) mustMeet(t *testing.T, name string) {
	t.Helper()
	if err := s.meet(t.Context(), name); err != nil {
		t.Fatal(err)
	}
}

func eventually(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for end := time.Now().Add(patience); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(end) {
			t.Fatalf("not within %v: %s", patience, what)
		}
	}
}

func as(user string) []string { return []string{"Cookie", "session=" + user} }

// peer is the client of a WebSocket.
type peer struct {
	*websocket.Conn
	t   *testing.T
	ctx context.Context
}

// tryDial returns a peer, or nil and the status of the refusal.
func (s *shop) tryDial(t *testing.T, path string, headers ...string) (*peer, int) {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	t.Cleanup(cancel)
	o := &websocket.DialOptions{HTTPHeader: http.Header{}}
	for i := 0; i < len(headers); i += 2 {
		if headers[i] == "Subprotocol" {
			o.Subprotocols = []string{headers[i+1]}
		} else {
			o.HTTPHeader.Set(headers[i], headers[i+1])
		}
	}
	conn, response, err := websocket.Dial(ctx, s.url+path, o)
	if response == nil {
		t.Fatalf("dial %s: %v", path, err)
	}
	if err != nil {
		return nil, response.StatusCode
	}
	conn.SetReadLimit(4 << 20)
	t.Cleanup(func() { _ = conn.CloseNow() })
	return &peer{conn, t, ctx}, response.StatusCode
}

func (s *shop) dial(t *testing.T, path string, headers ...string) *peer {
	t.Helper()
	p, status := s.tryDial(t, path, headers...)
	if p == nil {
		t.Fatalf("dial %s: got status %d", path, status)
	}
	return p
}

func (p *peer) say(text string) {
	p.t.Helper()
	if err := p.Write(p.ctx, websocket.MessageText, []byte(text)); err != nil {
		p.t.Fatalf("send %.100s: %v", text, err)
	}
}

// next returns the next message, and checks that it contains texts.
func (p *peer) next(texts ...string) string {
	p.t.Helper()
	_, got, err := p.Read(p.ctx)
	if err != nil {
		p.t.Fatalf("got %v, want a message with %q", err, texts)
	}
	for _, text := range texts {
		if !strings.Contains(string(got), text) {
			p.t.Errorf("%s is not in %.300s", text, got)
		}
	}
	return string(got)
}

// await skips messages until one contains a text. That message must contain more too.
func (p *peer) await(text string, more ...string) string {
	p.t.Helper()
	for {
		got := p.next()
		if !strings.Contains(got, text) {
			continue
		}
		for _, text := range more {
			if !strings.Contains(got, text) {
				p.t.Errorf("%s is not in %.300s", text, got)
			}
		}
		return got
	}
}

// wantClose skips messages until the connection ends.
func (p *peer) wantClose(code websocket.StatusCode) {
	p.t.Helper()
	for {
		if _, _, err := p.Read(p.ctx); err != nil {
			if websocket.CloseStatus(err) != code {
				p.t.Errorf("got %v, want the close code %d", err, code)
			}
			return
		}
	}
}
