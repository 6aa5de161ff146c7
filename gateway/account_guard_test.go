package gateway_test

import (
	"context"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/managers"
)

// All that asks the guard asks the accounts: allow, late answers, event streams, sockets and static files.
func TestAccountsStandInForTheGuard(t *testing.T) {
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
	cluster := openSite(t, gateway.Options{}, files).cluster
	if _, err := cluster.ApplyTypes(t.Context(), []byte(files["types.yaml"]), client.ApplyTypesOptions{}); err != nil {
		t.Fatal(err)
	}
	if _, err := cluster.EnsureBucket(t.Context(), "people", client.BucketConfig{}); err != nil {
		t.Fatal(err)
	}
	h, err := gateway.Open(cluster, siteOf(t, files), gateway.Options{})
	if err != nil {
		t.Fatal(err)
	}
	h.RecheckEvery(20 * time.Millisecond)
	server := httptest.NewServer(h)
	t.Cleanup(func() { h.Close(); server.Close() })
	s, proceed := &shop{url: server.URL, cluster: cluster}, make(chan struct{})
	(&talk{shop: s}).run(t, "desk", func(m *managers.Manager) {
		managers.Handle(m, "staff.check", func(_ context.Context, d managers.Delivery) (e managers.Effects, _ error) {
			if e.Respond(nil); !strings.Contains(string(d.Data), `"user":{"role":"staff","user":"ann"}`) {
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
