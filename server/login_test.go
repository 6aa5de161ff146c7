package server

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/coreos/go-oidc/v3/oidc"
	"github.com/coreos/go-oidc/v3/oidc/oidctest"

	"github.com/edri-io/edri/core/access"
	"github.com/edri-io/edri/internal/base/slow"
	"github.com/edri-io/edri/server/config"
)

func TestHoldersOfOpenIDTokensHaveTheirRoles(t *testing.T) {
	t.Parallel()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	issuer := &oidctest.Server{PublicKeys: []oidctest.PublicKey{{PublicKey: key.Public(), KeyID: "1", Algorithm: oidc.ES256}}}
	web := httptest.NewServer(issuer)
	defer web.Close()
	issuer.SetIssuer(web.URL)
	cfg := single(t)
	cfg.Login = config.Login{Issuer: web.URL, Audience: "edri", Claim: "sub"}
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	if err := access.Bind(t.Context(), s.node, "oidc/ann", access.Operator); err != nil {
		t.Fatal(err)
	}
	if err := access.Unbind(t.Context(), s.node, access.Anonymous, access.Admin); err != nil {
		t.Fatal(err)
	}
	for name, want := range map[string]int{"ann": http.StatusOK, "bob": http.StatusForbidden, "": http.StatusUnauthorized} {
		claims := fmt.Sprintf(`{"iss":%q,"aud":"edri","sub":%q,"exp":%d}`, web.URL, name, time.Now().Add(time.Hour).Unix())
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL()+"/metrics", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+oidctest.SignIDToken(key, "1", oidc.ES256, claims))
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != want {
			t.Errorf("%q: %s, want %d", name, response.Status, want)
		}
	}
	if err := s.stop(); err != nil {
		t.Fatal(err)
	}
}

// A node that joins while the issuer is down must not tell callers that their tokens are wrong.
func TestANodeWithoutTheIssuersKeysIsUnavailable(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	down := httptest.NewServer(http.NotFoundHandler())
	defer down.Close()
	cfg := single(t)
	cfg.Login = config.Login{Issuer: down.URL, Audience: "edri", Claim: "sub"}
	s := start(t, cfg)
	s.get(t, "/readyz", isOK)
	for token, want := range map[string]int{"of.the.issuer": http.StatusServiceUnavailable, "edri_wrong": http.StatusUnauthorized} {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL()+"/v1/events", nil)
		if err != nil {
			t.Fatal(err)
		}
		r.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		if response.Body.Close(); response.StatusCode != want {
			t.Errorf("%q: %s, want %d", token, response.Status, want)
		}
	}
}

func TestSettingsOfAnIssuerBelongTogether(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ issuer, audience, want string }{
		{"", "", ""},
		{"https://login.example.org/realm", "edri", ""},
		{"http://127.0.0.1:8080", "edri", ""},
		{"http://login.example.org", "edri", "https://"},
		{"login.example.org", "edri", "no URL"},
		{"https://login.example.org", "", "oidc-audience"},
		{"", "edri", "oidc-issuer"},
	} {
		cfg := single(t)
		cfg.Login = config.Login{Issuer: c.issuer, Audience: c.audience, Claim: "sub"}
		if err := cfg.Check(); (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("issuer %q for %q: %v, want %q", c.issuer, c.audience, err, c.want)
		}
	}
}
