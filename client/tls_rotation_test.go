package client

import (
	"bytes"
	"crypto/tls"
	"errors"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"testing"

	"github.com/edri-io/edri/client/internal/transport"
	"github.com/edri-io/edri/internal/pki"
)

func TestARefusalOfAReplacedCertificateIsNotFinal(t *testing.T) {
	t.Parallel()
	a, dir := newAuthority(t), t.TempDir()
	writeFolder(t, dir, pki.Client, a, a)
	source := tlsFolder(t, dir)
	old, _ := source()
	s := httptest.NewUnstartedServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if bytes.Equal(r.TLS.PeerCertificates[0].Raw, old.Certificates[0].Certificate[0]) {
			w.WriteHeader(http.StatusUnauthorized)
		}
	}))
	s.EnableHTTP2, s.TLS = true, configOf(t, a, tls.RequireAndVerifyClientCert)
	s.StartTLS()
	defer s.Close()
	h := transport.NewHTTPClient(source)
	defer h.CloseIdleConnections()
	status := func() (int, error) {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, s.URL, nil)
		response, err := h.Do(r)
		if err != nil {
			return 0, err
		}
		return response.StatusCode, response.Body.Close()
	}
	if got, err := status(); got != http.StatusUnauthorized {
		t.Fatalf("with the current certificate: got %d, %v, want 401", got, err)
	}
	writeFolder(t, dir, pki.Client, a, a)
	got, err := status()
	if !errors.Is(err, transport.ErrReplaced) || !transport.NeverSent(err) {
		t.Fatalf("with a replaced certificate: got %d, %v, want an error that allows a retry", got, err)
	}
	for i := 0; err != nil && i < 10; i++ { // the pool may still offer the closed connection
		got, err = status()
	}
	if got != http.StatusOK {
		t.Errorf("after reconnecting: got %d, %v, want 200", got, err)
	}
}

func TestAReplacedTokenFileIsUsedAtOnce(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "token")
	replace := func(token string) {
		if err := errors.Join(os.WriteFile(path+".new", []byte(token), 0o600), os.Rename(path+".new", path)); err != nil {
			t.Fatal(err)
		}
	}
	replace("old")
	token, err := TokenFile(path)
	if err != nil {
		t.Fatal(err)
	}
	replace("new")
	if got, err := token(t.Context()); got != "new" {
		t.Errorf("got %q, %v, want new", got, err)
	}
}
