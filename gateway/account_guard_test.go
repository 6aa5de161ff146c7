package gateway_test

import (
	"context"
	"io"
	"log/slog"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
)

// All that asks the guard asks the accounts: allow, late answers, event streams, sockets and static files.
func TestAccountsStandInForTheGuard(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	files := map[string]string{
		"site.yaml": `
accounts: {bucket: people}
routes:
  POST /login: {account: login, then: /, open: true}
  POST /logout: {account: logout}
  GET /staff: {with: {users: keys people/users/}, allow: staff.check}
  POST /slow: {request: slow, wait: 1ms, open: true}
  GET /news: {events: news}
  GET /socket: {socket: [said], from: {by: user}}
static: {/files/: static}`,
		"types.yaml":   "set: s\ntypes: {staff.check: {kind: request, recorded: false}, said: {}}",
		"static/a.txt": "private",
	}
	s, proceed := openSite(t, gateway.Options{}, files), make(chan struct{})
	if _, err := s.cluster.ApplyTypes(t.Context(), []byte(files["types.yaml"]), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := s.cluster.EnsureBucket(t.Context(), "people", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	(&talk{shop: s}).run(t, "desk", func(m *managers.Manager) {
		managers.Handle(m, "staff.check", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
			if e.Respond(struct{}{}); !strings.Contains(string(d.Data), `"user":{"role":"staff","user":"ann"}`) {
				e.RespondProblem(http.StatusForbidden, "Staff only", "")
			}
			return e, nil
		})
		managers.Handle(m, "slow", func(context.Context, managers.Delivery) (e managers.Effects, _ error) {
			select {
			case <-proceed:
			case <-t.Context().Done():
			}
			e.Respond("done")
			return e, nil
		})
	})
	s.addUser(t, "ann", `{"role":"staff"}`)
	s.addUser(t, "bob", "{}")
	ann, bob := s.logIn(t, "ann")[:2], s.logIn(t, "bob")[:2]

	eventually(t, "the staff is let in", func() bool { return s.do(t, "GET", "/staff", "", ann...).StatusCode == 200 })
	s.do(t, "GET", "/staff", "", bob...).want(t, 403, "Staff only")

	late := s.do(t, "POST", "/slow", "", ann...).Header.Get("Location")
	close(proceed)
	s.do(t, "GET", late, "", bob...).want(t, 404)
	s.do(t, "GET", late, "").want(t, 404)
	eventually(t, "its user gets the late answer", func() bool { return s.do(t, "GET", late, "", ann...).StatusCode == 200 })

	s.do(t, "GET", "/files/a.txt", "", ann...).want(t, 200, "private")
	s.listen(t, "/news", ann...)("")
	socket := s.dial(t, "/socket", ann...)
	socket.say(`{"id":1,"type":"said","data":{}}`)
	socket.next(`"status":202`)

	s.do(t, "POST", "/logout", "", ann...).want(t, 204)
	socket.wantClose(websocket.StatusPolicyViolation)
	for _, path := range []string{"/staff", "/news", "/socket", "/files/a.txt"} {
		s.do(t, "GET", path, "", ann...).want(t, 401)
	}
}

// The gateway's own timer takes a minute, and so longer than these connections wait.
func TestConnectionsEndWithTheirLogin(t *testing.T) {
	t.Parallel()
	files := map[string]string{
		"site.yaml": `
accounts: {bucket: people}
routes:
  POST /login: {account: login, then: /, open: true}
  POST /logout: {account: logout, open: true}
  GET /news: {events: news}
  GET /page: {page: page.html, with: {news: events news}, open: true}
  GET /socket: {socket: [said], stream: news, from: {by: user, role: user role}, open: true}`,
		"types.yaml":      "set: s\ntypes: {said: {}}",
		"pages/page.html": `<p data-live="a">{{block "a" .}}{{.User}}{{end}}</p>`,
	}
	s := openSite(t, gateway.Options{}, files)
	s.dir = siteOf(t, files)
	twin := s.twin(t)
	_, err := s.cluster.EnsureBucket(t.Context(), "people", client.BucketConfig{})
	if err != nil {
		t.Fatal(err)
	}
	s.addUser(t, "stays", "{}")
	stays := s.listen(t, "/news", s.logIn(t, "stays")[:2]...)

	for name, end := range map[string]func(cookie []string){
		"leaves": func(cookie []string) { twin.do(t, "POST", "/logout", "", cookie...).want(t, 204) },
		"locked": func([]string) {
			_, err = s.cluster.Bucket("people").Delete(t.Context(), "passwords/locked", client.DeleteOptions{})
		},
	} {
		s.addUser(t, name, "{}")
		cookie := s.logIn(t, name)[:2]
		socket, streams := s.dial(t, "/socket", cookie...), []io.Reader{s.openStream(t, "/news", cookie...), s.openStream(t, "/page", cookie...)}
		socket.say(`{"id":1,"type":"said","data":{}}`)
		socket.next(`"status":202`)
		if end(cookie); err != nil {
			t.Fatal(err)
		}
		socket.wantClose(websocket.StatusPolicyViolation)
		for i, stream := range streams {
			if _, err := io.ReadAll(stream); err != nil {
				t.Errorf("%s: stream %d has not ended: %v", name, i, err)
			}
		}
	}

	s.addUser(t, "demoted", `{"role":"staff"}`)
	socket := s.dial(t, "/socket", s.logIn(t, "demoted")[:2]...)
	socket.say(`{"id":1,"type":"said","data":{"text":"the last one"}}`)
	socket.next(`"status":202`)
	s.addUser(t, "demoted", "{}")
	socket.wantClose(websocket.StatusPolicyViolation)
	stays("the last one")
}

func TestALogoutWithoutASessionWritesNothing(t *testing.T) {
	t.Parallel()
	s := openSite(t, gateway.Options{}, map[string]string{"site.yaml": "accounts: {bucket: people}\nroutes: {POST /logout: {account: logout, open: true}}"})
	applied := func() uint64 {
		s.do(t, "POST", "/logout", "", "Cookie", "edri-session-people=ann:MADEUP").want(t, 204)
		status, err := s.cluster.Status(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		return status.AppliedIndex
	}
	// The node has commits of its own, but not between any two requests.
	eventually(t, "a logout costs no commit", func() bool { before := applied(); return applied() == before })
}

func TestALoginWarnsOfAnUnnamedProxy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	log, err := os.Create(filepath.Join(t.TempDir(), "log"))
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	s := openSite(t, gateway.Options{Logger: slog.New(slog.NewTextHandler(log, nil))},
		map[string]string{"site.yaml": "accounts: {bucket: people}\nroutes: {POST /login: {account: login, open: true}}"})
	for range 2 {
		s.do(t, "POST", "/login", "name=no+name&password=x", "X-Forwarded-For", "192.0.2.1").want(t, 422)
	}
	if text, err := os.ReadFile(log.Name()); err != nil || strings.Count(string(text), "--trusted-proxies") != 1 {
		t.Errorf("the log has %q, %v; want one warning", text, err)
	}
}
