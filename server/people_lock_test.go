package server

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/cookiejar"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/config"
)

func TestALockEndsAnOpenTailAndAConsoleSession(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	key := must[*ecdsa.PrivateKey](t)(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	issuer := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1", Algorithm: oidc.ES256}}}
	web := httptest.NewServer(issuer)
	defer web.Close()
	issuer.SetIssuer(web.URL)
	cfg := single(t)
	cfg.Login = config.Login{Issuer: web.URL, Audience: "edri", Claim: "sub", GroupsClaim: "groups"}
	g := newGateOf(t, cfg)
	g.fine(g.admin.BindRole(g.ctx, "group/ops", access.Admin))
	now := time.Now()
	claims := fmt.Sprintf(`{"iss":%q,"aud":"edri","sub":"1","groups":["ops"],"iat":%d,"exp":%d}`, web.URL, now.Unix(), now.Add(time.Hour).Unix())
	g.tokens["ann"] = oidctest.SignIDToken(key, "1", oidc.ES256, claims)
	g.put("orders", "order.placed", "before")

	ann := &consoleUser{gate: g, web: http.Client{Jar: must[*cookiejar.Jar](t)(cookiejar.New(nil))}}
	_, ann.ticket = ann.request(http.MethodPost, g.URL()+"/console/login", url.Values{"token": {g.tokens["ann"]}})
	ann.sees("events", "order.placed")

	for e, err := range g.as("ann").Tail(g.ctx, client.Query{Stream: "orders"}) {
		if e.ID != "before" {
			codeIs(t, "the tail after the lock", err, event.CodeDenied)
			break
		}
		g.fine(g.admin.LockPerson(g.ctx, "oidc/1"))
		g.put("orders", "order.placed", "after")
	}
	if _, page := ann.request(http.MethodGet, g.URL()+"/console/events", nil); strings.Contains(page, "order.placed") {
		t.Errorf("the session still shows events:\n%s", page)
	}
}
