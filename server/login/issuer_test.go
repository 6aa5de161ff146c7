package login

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/rsa"
	"crypto/x509"
	"encoding/json"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"github.com/go-jose/go-jose/v4"
)

// issuer is an OpenID issuer on this machine.
type issuer struct {
	*testing.T
	server *httptest.Server
	keys   atomic.Pointer[jose.JSONWebKeySet]
	asked  atomic.Int32 // for keys
	down   atomic.Bool
	odd    []any // keys that it publishes beside the others
}

func newIssuer(t *testing.T) *issuer {
	i := &issuer{T: t}
	i.keys.Store(&jose.JSONWebKeySet{})
	i.server = httptest.NewServer(http.HandlerFunc(i.serve))
	t.Cleanup(i.server.Close)
	return i
}

func (i *issuer) serve(w http.ResponseWriter, r *http.Request) {
	all := slices.Clone(i.odd)
	for _, key := range i.keys.Load().Keys {
		all = append(all, key)
	}
	var document any = map[string]any{"keys": all}
	if r.URL.Path == "/.well-known/openid-configuration" {
		document = map[string]string{"issuer": i.server.URL, "jwks_uri": i.server.URL + "/keys"}
	} else {
		i.asked.Add(1)
	}
	if i.down.Load() {
		w.WriteHeader(http.StatusServiceUnavailable)
		return
	}
	if err := json.NewEncoder(w).Encode(document); err != nil {
		i.Error(err)
	}
}

// signer is a key of the issuer, or of somebody else.
type signer struct {
	id        string
	algorithm jose.SignatureAlgorithm
	key       any
}

func (i *issuer) newKey(id string) signer {
	i.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		i.Fatal(err)
	}
	return signer{id, jose.ES256, key}
}

// publish makes the issuer's keys those of the signers.
func (i *issuer) publish(signers ...signer) {
	set := &jose.JSONWebKeySet{}
	for _, s := range signers {
		public := (&jose.JSONWebKey{Key: s.key, KeyID: s.id, Algorithm: string(s.algorithm), Use: "sig"}).Public()
		set.Keys = append(set.Keys, public)
	}
	i.keys.Store(set)
}

var noon = time.Date(2030, 1, 1, 12, 0, 0, 0, time.UTC)

// token returns a token for ann, with other claims in the place of those.
func (i *issuer) token(s signer, others map[string]any) string {
	i.Helper()
	claims := map[string]any{
		"iss": i.server.URL, "aud": "edri", "sub": "ann", "email": "ann@example.org",
		"exp": noon.Add(time.Hour).Unix(), "iat": noon.Unix(),
	}
	for name, value := range others {
		claims[name] = value
	}
	payload, err := json.Marshal(claims)
	if err != nil {
		i.Fatal(err)
	}
	with, err := jose.NewSigner(jose.SigningKey{Algorithm: s.algorithm, Key: jose.JSONWebKey{Key: s.key, KeyID: s.id}}, nil)
	if err != nil {
		i.Fatal(err)
	}
	signed, err := with.Sign(payload)
	if err != nil {
		i.Fatal(err)
	}
	compact, err := signed.CompactSerialize()
	if err != nil {
		i.Fatal(err)
	}
	return compact
}

// open returns the issuer as a node knows it whose clock shows a time.
func (i *issuer) open(file, claim string, now time.Time) *Issuer {
	return Open(Config{
		Issuer: i.server.URL, Audience: "edri", Claim: claim, File: file,
		Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler),
	})
}

func TestOnlyTokensOfTheIssuerForThisClusterAreTaken(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	first, second, foreign := i.newKey("1"), i.newKey("2"), i.newKey("1")
	long, err := rsa.GenerateKey(rand.Reader, 2048)
	if err != nil {
		t.Fatal(err)
	}
	rs := signer{"3", jose.RS256, long}
	i.publish(first, second, rs)
	symmetric := signer{"3", jose.HS256, x509.MarshalPKCS1PublicKey(&long.PublicKey)}
	node := i.open(filepath.Join(t.TempDir(), "keys"), "sub", noon)
	unsigned := "eyJhbGciOiJub25lIn0.eyJpc3MiOiJ4In0."
	for _, c := range []struct{ name, token, want string }{
		{"by the first key", i.token(first, nil), "ann"},
		{"by another key", i.token(second, map[string]any{"sub": "bob"}), "bob"},
		{"by an RSA key", i.token(rs, nil), "ann"},
		{"for several audiences", i.token(first, map[string]any{"aud": []string{"shop", "edri"}}), "ann"},
		{"by a key of somebody else", i.token(foreign, nil), ""},
		{"by the public key as a secret", i.token(symmetric, nil), ""},
		{"without a signature", unsigned, ""},
		{"for another audience", i.token(first, map[string]any{"aud": "shop"}), ""},
		{"of another issuer", i.token(first, map[string]any{"iss": "https://example.org"}), ""},
		{"that has ended", i.token(first, map[string]any{"exp": noon.Add(-time.Minute).Unix()}), ""},
		{"that begins in an hour", i.token(first, map[string]any{"nbf": noon.Add(time.Hour).Unix()}), ""},
		{"without a name", i.token(first, map[string]any{"sub": ""}), ""},
		{"with a number for a name", i.token(first, map[string]any{"sub": 7}), ""},
		{"with a name that no principal has", i.token(first, map[string]any{"sub": "a\nb"}), ""},
		{"cut in half", i.token(first, nil)[:100], ""},
		{"of dots", "..", ""},
	} {
		for range 2 { // the second answer is from memory
			if got, ok := node.Holder(c.token); got != c.want || ok != (c.want != "") {
				t.Errorf("a token %s: %q, %v, want %q", c.name, got, ok, c.want)
			}
		}
	}
	if n := i.asked.Load(); n != 1 {
		t.Errorf("the issuer was asked %d times for its keys", n)
	}
}

func TestANameIsTheClaimThatTheConfigurationNames(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	key := i.newKey("1")
	i.publish(key)
	node := i.open(filepath.Join(t.TempDir(), "keys"), "email", noon)
	for verified, want := range map[any]string{nil: "ann@example.org", true: "ann@example.org", false: "", "true": "ann@example.org", "True": "ann@example.org", "false": "", "": "", 1: ""} {
		claims := map[string]any{"email_verified": verified}
		if verified == nil {
			claims = nil
		}
		if got, _ := node.Holder(i.token(key, claims)); got != want {
			t.Errorf("an address that is verified (%v): %q, want %q", verified, got, want)
		}
	}
}

func TestATokenEndsByTheClockOfTheCluster(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	key := i.newKey("1")
	i.publish(key)
	now := noon
	node := Open(Config{
		Issuer: i.server.URL, Audience: "edri", Claim: "sub", File: filepath.Join(t.TempDir(), "keys"),
		Now: func() time.Time { return now }, Logger: slog.New(slog.DiscardHandler),
	})
	token := i.token(key, nil)
	for _, after := range []time.Duration{0, time.Hour - time.Second, time.Hour + time.Second} {
		now = noon.Add(after)
		if _, ok := node.Holder(token); ok != (after < time.Hour) {
			t.Errorf("%v after it was made it is taken: %v", after, ok)
		}
	}
}

func TestANodeStartsWhileTheIssuerIsDown(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	key := i.newKey("1")
	i.publish(key)
	file := filepath.Join(t.TempDir(), "keys")
	token := i.token(key, nil)
	if _, ok := i.open(file, "sub", noon).Holder(token); !ok {
		t.Fatal("the token is refused")
	}
	i.down.Store(true)
	if _, ok := i.open(file, "sub", noon).Holder(token); !ok {
		t.Error("after a restart the token is refused")
	}
	if _, ok := i.open(file+"2", "sub", noon).Holder(token); ok {
		t.Error("a node that never had the keys takes the token")
	}
	// Another issuer's keys count for nothing.
	other := newIssuer(t)
	if _, ok := other.open(file, "sub", noon).Holder(token); ok {
		t.Error("a node with another issuer takes the token")
	}
}

func TestKeysComeAndGo(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	before, after := i.newKey("1"), i.newKey("2")
	i.publish(before)
	node := i.open(filepath.Join(t.TempDir(), "keys"), "sub", noon)
	old, next := i.token(before, nil), i.token(after, nil)
	if _, ok := node.Holder(old); !ok {
		t.Fatal("the token is refused")
	}
	i.publish(after)
	if _, ok := node.Holder(next); ok {
		t.Error("the issuer was asked at once again")
	}
	node.asked = node.asked.Add(-fetchPause)
	if _, ok := node.Holder(next); !ok {
		t.Error("a token by a new key is refused")
	}
	if _, ok := node.Holder(old); ok {
		t.Error("a token by a retired key is taken")
	}
}

func TestKeysThatANodeCannotUseAreLeftOut(t *testing.T) {
	t.Parallel()
	i := newIssuer(t)
	i.odd = []any{
		map[string]string{"kty": "EC", "crv": "secp256k1", "kid": "a", "x": "AA", "y": "AA"},
		map[string]string{"kty": "OKP", "crv": "Ed448", "kid": "d", "x": "AA"},
		map[string]string{"kty": "AKP", "kid": "b"}, map[string]string{"kty": "RSA", "kid": "c", "n": "!"}, "no key", nil,
	}
	node := i.open(filepath.Join(t.TempDir(), "keys"), "sub", noon)
	first, second := i.newKey("1"), i.newKey("2")
	for _, published := range [][]signer{{first}, {second}, {}} {
		i.publish(published...)
		node.fetchAfter(0)
		for _, s := range []signer{first, second} {
			if _, got := node.Holder(i.token(s, nil)); got != slices.Contains(published, s) {
				t.Errorf("with %d keys: a token by key %s is taken: %v", len(published), s.id, got)
			}
		}
	}
}
