package gateway_test

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/coder/websocket"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway"
	"github.com/edri-io/edri/internal/base/slow"
)

// A node refuses a revoked key in the TLS handshake, so no call gets the answer unauthenticated.
func TestSocketsEndWhenTheGatewaysKeyIsRefused(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	s := newTalk(t)
	quiet := slog.NewLogLogger(slog.DiscardHandler, slog.LevelError)
	toNode := &http.Transport{Protocols: new(http.Protocols)}
	toNode.Protocols.SetUnencryptedHTTP2(true)
	t.Cleanup(toNode.CloseIdleConnections)
	front := httptest.NewUnstartedServer(&httputil.ReverseProxy{Transport: toNode, ErrorLog: quiet, Rewrite: func(r *httputil.ProxyRequest) {
		r.Out.URL.Scheme, r.Out.URL.Host = "http", strings.TrimPrefix(s.node, "http://")
	}})
	var revoked atomic.Bool
	front.EnableHTTP2 = true
	front.Config.ErrorLog = quiet
	front.TLS = &tls.Config{VerifyConnection: func(tls.ConnectionState) error {
		if revoked.Load() {
			return errors.New("revoked")
		}
		return nil
	}}
	front.StartTLS()
	t.Cleanup(front.Close)
	trust := front.Client().Transport.(*http.Transport).TLSClientConfig
	c, err := client.New(client.Config{Servers: []string{front.URL}, TLS: func() (*tls.Config, error) { return trust.Clone(), nil }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = c.Close() })
	web := &talk{shop: &shop{cluster: c}}
	socket := web.another(t, s.dir, gateway.Options{}).dial(t, "/open")

	revoked.Store(true)
	front.CloseClientConnections()
	socket.wantClose(websocket.StatusTryAgainLater)
}
