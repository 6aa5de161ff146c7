package server

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/managers"
	"github.com/edri-io/edri/server/config"
)

func TestAPushSendsItsHeadersThroughTheProxy(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	direct, r := newReceiver(t), newReceiver(t)
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if h := request.Header; request.RequestURI != direct.URL+"/bills" || h.Get("Authorization") != "Bearer t0ken" || h.Get("Proxy-Authorization") != "Basic YW5uOnJpZ2h0" {
			t.Errorf("the proxy got %s with %v", request.RequestURI, h)
		}
		r.Config.Handler.ServeHTTP(w, request)
	}))
	t.Cleanup(proxy.Close)
	cfg := pushing(t)
	cfg.Secrets = t.TempDir()
	cfg.PushProxy = config.PushProxy{URL: proxy.URL, Secret: "proxy.login"}
	g := newGateOf(t, cfg)
	g.role("pusher", "push urls *")
	g.role("user", "use secrets bills.headers")
	g.bind("ann", access.Worker, "pusher")
	s := ofType("bills", "order.placed", event.Target{Push: direct.URL + "/bills", Headers: "bills.headers"})
	_, err := g.as("ann").EnsureSubscription(g.ctx, s, managers.Start{Now: true})
	codeIs(t, "without the right use", err, event.CodeDenied)
	codeIs(t, "bind", g.admin.BindRole(g.ctx, "token/ann", "user"), "")
	g.subscribe("ann", s)

	g.emit("order.placed", "1")
	g.awaitAlarm("secret proxy.login")
	writeFile(t, filepath.Join(cfg.Secrets, "proxy.login"), []byte("ann:right\n"))
	g.awaitAlarm("secret bills.headers")
	writeFile(t, filepath.Join(cfg.Secrets, "bills.headers"), []byte("Authorization: Bearer t0ken\n"))
	g.awaitBills(1)
	codeIs(t, "unbind", g.admin.UnbindRole(g.ctx, "token/ann", "user"), "")
	g.emit("order.placed", "2")
	g.awaitAlarm("token/ann lacks the right")
	if n := direct.requests.Load(); n > 0 {
		t.Errorf("%d requests went past the proxy", n)
	}
}
