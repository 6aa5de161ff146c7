package api

import (
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/format/rpcnames"
)

// The headers that programs and browsers send with a request over plain HTTP.
var senders = map[string]map[string]string{
	"curl":                   {"Accept": "*/*", "User-Agent": "curl/8.5.0"},
	"Go":                     {"Accept-Encoding": "gzip"},
	"requests":               {"Accept-Encoding": "gzip, deflate", "Connection": "keep-alive"},
	"fetch of Node":          {"Accept-Encoding": "gzip, deflate", "Accept-Language": "*", "Sec-Fetch-Mode": "cors"},
	"fetch of Deno":          {"Accept-Encoding": "gzip,br", "Accept-Language": "*"},
	"browser, a page's read": {"Accept-Encoding": "gzip, deflate", "Accept-Language": "en-US,en;q=0.9", "Referer": "http://shop.example:7420/"},
	"browser, a write":       {"Accept-Encoding": "gzip, deflate", "Accept-Language": "en", "Origin": "http://shop.example:7420"},
	"browser, at localhost":  {"Sec-Fetch-Site": "same-origin", "Sec-Fetch-Mode": "cors"},
}

func TestBrowsersNeedAHostOfTheNode(t *testing.T) {
	t.Parallel()
	handler := GuardHostnames([]string{"Dev.Box:7420", "edri.example.org"}, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	ask := func(local, host, sender string) int {
		r := httptest.NewRequest(http.MethodGet, "/v1/events", nil)
		r.Host = host
		for name, value := range senders[sender] {
			r.Header.Set(name, value)
		}
		address := &net.TCPAddr{IP: net.ParseIP(local), Port: 7420}
		w := httptest.NewRecorder()
		handler.ServeHTTP(w, r.WithContext(context.WithValue(r.Context(), http.LocalAddrContextKey, net.Addr(address))))
		if w.Code != 200 && !strings.Contains(w.Body.String(), "allow-hosts") {
			t.Errorf("the refusal does not name the setting: %s", w.Body)
		}
		return w.Code
	}
	for sender := range senders {
		browser := strings.HasPrefix(sender, "browser")
		for _, host := range []string{"127.0.0.1:7420", "127.0.0.1", "[::1]:7420", "localhost:7420", "LOCALHOST", "edri.localhost:7420", "dev.box", "edri.example.org.:443"} {
			if got := ask("127.0.0.1", host, sender); got != 200 {
				t.Errorf("%s to %s: got %d", sender, host, got)
			}
		}
		for _, host := range []string{"shop.example:7420", "host.docker.internal:7420", "localhost.shop.example", "edri"} {
			if got := ask("::1", host, sender); (got == 200) == browser {
				t.Errorf("%s to %s: got %d", sender, host, got)
			}
			if got := ask("10.0.0.1", host, sender); got != 200 {
				t.Errorf("%s to %s over a network: got %d", sender, host, got)
			}
		}
	}
	handler = GuardHostnames([]string{"*"}, http.HandlerFunc(func(http.ResponseWriter, *http.Request) {}))
	if got := ask("127.0.0.1", "shop.example", "browser, a write"); got != 200 {
		t.Errorf("with *: got %d", got)
	}
}

// A page can send some writes without asking the node before: none of them is a change.
func TestSimpleRequestsOfPagesChangeNothing(t *testing.T) {
	t.Parallel()
	f := serve(t, Config{Keys: true})
	for _, contentType := range []string{"text/plain", "application/x-www-form-urlencoded", "multipart/form-data; boundary=x", ""} {
		for path, body := range map[string]string{
			"/v1/events": ceEvent, rpcnames.EventsCommitProcedure: commitJSON("1", ""), rpcnames.KeysPutProcedure: `{"bucket":"default","key":"k"}`,
		} {
			if response, answer := f.do("POST", path, map[string]string{"Content-Type": contentType}, body); response.StatusCode < 400 {
				t.Errorf("%s as %q: got %d %s", path, contentType, response.StatusCode, answer)
			}
		}
	}
	for _, path := range []string{"/v1/events", rpcnames.EventsCommitProcedure} {
		response, _ := f.do("OPTIONS", path, map[string]string{"Origin": "http://shop.example", "Access-Control-Request-Method": "POST"}, "")
		if response.StatusCode < 400 || response.Header.Get("Access-Control-Allow-Origin") != "" {
			t.Errorf("%s: the node lets pages of other sites in: %d %v", path, response.StatusCode, response.Header)
		}
	}
	if last := f.node.core.Meta().Mark.Last; last != 0 {
		t.Errorf("the journal ends at %d", last)
	}
}
