package transport

import (
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"net/url"
	"testing"
)

// The proxy answers in HTTP/1.1, on a connection without TLS. That is no refusal.
func TestHTTPSGoesThroughAProxy(t *testing.T) {
	t.Parallel()
	node := httptest.NewUnstartedServer(http.NotFoundHandler())
	node.EnableHTTP2 = true
	node.StartTLS()
	defer node.Close()
	proxy := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		far, err := net.Dial("tcp", node.Listener.Addr().String())
		if err != nil {
			t.Error(err)
			return
		}
		defer far.Close()
		near, _, err := http.NewResponseController(w).Hijack()
		if err != nil {
			t.Error(err)
			return
		}
		defer near.Close()
		_, _ = io.WriteString(near, "HTTP/1.1 200 OK\r\n\r\n")
		go io.Copy(near, far)
		_, _ = io.Copy(far, near)
	}))
	defer proxy.Close()

	h := NewHTTPClient(nil)
	defer h.CloseIdleConnections()
	transport := h.Transport.(*OwnTransport)
	transport.Proxy = http.ProxyURL(&url.URL{Scheme: "http", Host: proxy.Listener.Addr().String()})
	transport.TLSClientConfig = node.Client().Transport.(*http.Transport).TLSClientConfig
	response, err := h.Get(node.URL)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	if response.ProtoMajor != 2 {
		t.Errorf("got %s, want HTTP/2", response.Proto)
	}
}
