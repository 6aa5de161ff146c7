package push

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

func unresolved(context.Context, string, string) ([]netip.Addr, error) {
	return nil, errors.New("no such host")
}

func TestAProxysFailureCostsNoAttempt(t *testing.T) {
	t.Parallel()
	cfg := Config{Proxy: func() (*url.URL, error) { return url.Parse("http://proxy.test:3128") }}
	for _, status := range []int{407, 502, 504} {
		inBubble(t, cfg, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) }, func(h *harness) {
			h.send(order)
			h.want(0, 0)
			if s := h.member.Status(); !strings.Contains(s.Trouble, "(through the proxy) answered") || h.dialled[0] != "proxy.test:3128" {
				h.Errorf("%d: dialled %v, with the status %+v", status, h.dialled, s)
			}
		})
	}
}

// The resolvers and the dialler are fakes.
func TestAProxyIsNoWayAroundTheGuard(t *testing.T) {
	t.Parallel()
	cfg := Config{Proxy: func() (*url.URL, error) { return url.Parse("http://proxy.test:3128") }}
	inBubble(t, cfg, func(http.ResponseWriter, *http.Request) {}, func(h *harness) {
		h.change(func() { h.addresses = []string{"10.0.0.7", "127.0.0.1"} })
		h.send(order)
		h.want(0, 0)
		if s := h.member.Status(); !s.Alarm || len(h.dialled) > 0 {
			h.Errorf("dialled %v, with the status %+v", h.dialled, s)
		}
	})
	g := &guard{resolve: unresolved}
	for host, want := range map[string]bool{
		"billing.test": true, "10.0.0.7": true,
		"127.0.0.1.": false, "::1": false, "a.LocalHost": false, "127.1": false, "0x7F000001": false, "ｌocalhost": false,
	} {
		if err := g.checkProxied(t.Context(), host); (err == nil) != want {
			t.Errorf("%s: got %v", host, err)
		}
	}
}

func TestAnHTTPSPushGoesThroughATunnel(t *testing.T) {
	t.Parallel()
	receiver := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Proxy-Authorization") != "" {
			t.Error("the receiver got the proxy's password")
		}
	}))
	defer receiver.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Method != http.MethodConnect || r.Header.Get("Proxy-Authorization") != "Basic YW5uOnJpZ2h0" {
			w.WriteHeader(http.StatusProxyAuthRequired)
			return
		}
		far, err := net.Dial("tcp", receiver.Listener.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		defer far.Close()
		near, _, _ := http.NewResponseController(w).Hijack() // HTTP/1 can
		defer near.Close()
		_, _ = io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
		go func() { _, _ = io.Copy(near, far) }()
		_, _ = io.Copy(far, near)
	}))
	defer proxy.Close()
	var user atomic.Pointer[url.Userinfo]
	m, err := New(Config{
		Subscription: event.Subscription{Name: "bills", Target: &event.Target{Push: "https://billing.test/"}},
		Proxy: func() (*url.URL, error) {
			return &url.URL{Scheme: "http", Host: proxy.Listener.Addr().String(), User: user.Load()}, nil
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer m.transport.CloseIdleConnections()
	m.guard.resolve = unresolved
	m.transport.TLSClientConfig = receiver.Client().Transport.(*http.Transport).TLSClientConfig.Clone()
	m.transport.TLSClientConfig.ServerName = "127.0.0.1"
	for _, password := range []string{"wrong", "right"} {
		user.Store(url.UserPassword("ann", password))
		s, down := m.handle(t.Context(), t.Context(), &managers.Delivery{Recorded: event.Recorded{Event: order}})
		if (down != nil) != (password == "wrong") || down == nil && s.Verb != managers.Ack {
			t.Errorf("the %s password: got %+v, %+v", password, s, down)
		}
	}
}
