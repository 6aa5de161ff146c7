package gateway_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	_ "github.com/edri-io/edri/internal/base/uncached"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/schema"
)

const adviceTypes = "set: advice\ntypes:\n  advice: {kind: tunnel, kept: true}\n  notes: {kind: tunnel, kept: true}\n"

// advice is a site with kept tunnels.
type advice struct {
	*shop
	notes chan string // what each handler of notes has read, and how its input has ended
}

func openAdvice(t *testing.T) *advice {
	s, dir := newTalk(t), t.TempDir()
	site := "routes:\n  GET /advice: {tunnel: advice}\n  GET /notes: {tunnel: notes}\n"
	a := &advice{notes: make(chan string, 10)}
	m, err := managers.New("advice", managers.Config{
		Logger: slog.New(slog.DiscardHandler), Subscription: event.Subscription{Backoff: []time.Duration{time.Millisecond}},
	})
	if err := errors.Join(err, os.WriteFile(filepath.Join(dir, "site.yaml"), []byte(site), 0o600),
		os.WriteFile(filepath.Join(dir, "types.yaml"), []byte(adviceTypes), 0o600)); err != nil {
		t.Fatal(err)
	}
	managers.HandleTunnel(m, schema.Tunnel[string, string]("advice"), advise)
	managers.HandleTunnel(m, schema.Tunnel[string, string]("notes"), a.takeNotes)
	ended := make(chan error)
	go func() { ended <- m.Run(t.Context(), s.cluster) }()
	t.Cleanup(func() { <-ended })
	eventually(t, "the subscription exists", func() bool {
		_, err := s.cluster.Subscription(t.Context(), "advice", client.Linearizable)
		return err == nil
	})
	a.shop = s.another(t, dir, gateway.Options{})
	return a
}

func advise(ctx context.Context, t *managers.Tunnel[string, string]) error {
	if managers.DeliveryFrom(ctx).Attempt == 1 {
		return errors.Join(t.Send("yes"), errors.New("the first attempt fails"))
	}
	return t.Send("no")
}

func (a *advice) takeNotes(_ context.Context, t *managers.Tunnel[string, string]) error {
	_ = t.Send("ready") // the reader reports a failure
	all, err := io.ReadAll(t.Reader())
	if err != nil {
		all = []byte("aborted")
	}
	a.notes <- string(all)
	return err
}

// wantNotes checks what a handler has read after its client has left.
func (a *advice) wantNotes(t *testing.T, want string) {
	t.Helper()
	select {
	case got := <-a.notes:
		if got != want {
			t.Errorf("the handler has %q, want %q", got, want)
		}
	case <-time.After(patience):
		t.Fatal("the handler has not ended")
	}
}

func TestKeptTunnelsRestartAndFinish(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	a := openAdvice(t)
	t.Run("restarts", a.restarts)
	t.Run("leaving", a.leaving)
	t.Run("the script", a.script)
}

func (a *advice) numbered(t *testing.T, path, protocol, key string) *peer {
	return a.dial(t, path, "Subprotocol", protocol, "Idempotency-Key", strings.Repeat(key, 16))
}

func (a *advice) restarts(t *testing.T) {
	p := a.numbered(t, "/advice", "edri.tunnel.2", "a")
	p.awaitAll(`{"n":1,"text":"yes"}`, `{"n":2,"restart":{"count":1}}`, `{"n":3,"text":"no"}`)
	p = a.numbered(t, "/advice?last=1", "edri.tunnel.2", "a")
	p.awaitAll(`{"n":2,"restart":{"count":1}}`, `{"n":3,"text":"no"}`)
	a.numbered(t, "/advice", "edri.tunnel.1", "b").await(`"problem":`, `"title":"broken"`)

	p = a.dial(t, "/advice")
	p.next("yes")
	if _, got, err := p.Read(p.ctx); err == nil || websocket.CloseStatus(err) == websocket.StatusNormalClosure {
		t.Errorf("a plain socket got %q, %v", got, err)
	}
	response, err := http.Get(a.url + "/advice")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if got, err := io.ReadAll(response.Body); err == nil {
		t.Errorf("the download %q looks complete", got)
	}

	events := a.do(t, "GET", "/advice", "", "Accept", "text/event-stream", "Idempotency-Key", strings.Repeat("c", 16))
	events.want(t, 200, "data: yes\n\nevent: restart\nid: 2\ndata: {\"count\":1}\n\nid: 3\ndata: no\n\nevent: end")
}

func (a *advice) leaving(t *testing.T) {
	p := a.numbered(t, "/notes", "edri.tunnel.1", "d")
	p.await("ready")
	for i, note := range []string{"a", "b", "c"} {
		p.say(fmt.Sprintf(`{"n":%d,"text":%q}`, i+1, note))
	}
	_ = p.Close(websocket.StatusNormalClosure, "")
	a.wantNotes(t, "abc")

	p = a.numbered(t, "/notes", "edri.tunnel.1", "e")
	p.await("ready")
	p.say(`{"abort":true}`)
	a.wantNotes(t, "aborted")

	p = a.dial(t, "/notes")
	p.next("ready")
	p.say("a")
	_ = p.Close(websocket.StatusNormalClosure, "")
	a.wantNotes(t, "a")
}

// The script leaves with more messages than it may send at once.
func (a *advice) script(t *testing.T) {
	if exec.Command("node", "-e", "WebSocket").Run() != nil {
		t.Skip("needs Node 26 or later: install it from nodejs.org")
	}
	run := func(code string) string {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		script := a.do(t, "GET", "/_edri/tunnel.js", "").text
		out, err := exec.CommandContext(ctx, "node", "--no-warnings", "-e", script+"\nconst site = process.argv[1];"+code, a.url).CombinedOutput()
		if err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		return strings.Join(strings.Fields(string(out)), " ")
	}
	if got := run(`edri.tunnel(site + "/advice", {onmessage: console.log, onrestart: console.log})`); got != "yes 1 no" {
		t.Errorf("the page got %q", got)
	}
	run(`const t = edri.tunnel(site + "/notes", {onmessage() { for (let i = 0; i < 40; i++) t.send("x"); t.close(); }})`)
	a.wantNotes(t, strings.Repeat("x", 40))
	run(`const t = edri.tunnel(site + "/notes", {onmessage() { t.send("x"); t.abort(); }})`)
	a.wantNotes(t, "aborted")
}
