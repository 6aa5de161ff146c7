package remote

import (
	"net/http"
	"testing"
)

func TestOnlyTrustedProxiesNameTheCaller(t *testing.T) {
	t.Parallel()
	proxies, err := ParseProxies("127.0.0.1, 10.0.0.0/8,::1")
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		peer    string
		headers []string
		want    string
	}{
		{"192.0.2.1:1", []string{"192.0.2.2"}, "192.0.2.1"},
		{"127.0.0.1:1", nil, "127.0.0.1"},
		{"[::ffff:127.0.0.1]:1", []string{"192.0.2.2"}, "192.0.2.2"},
		{"127.0.0.1:1", []string{"192.0.2.9, 192.0.2.2, 10.1.1.1"}, "192.0.2.2"},
		{"127.0.0.1:1", []string{"192.0.2.9", "192.0.2.2:4711"}, "192.0.2.2"},
		{"[::1]:1", []string{"[2001:db8::1]:4711"}, "2001:db8::1"},
		{"[::1]:1", []string{"2001:db8::1"}, "2001:db8::1"},
		{"127.0.0.1:1", []string{"192.0.2.9, unknown, 10.1.1.1"}, "10.1.1.1"},
	} {
		r := &http.Request{RemoteAddr: c.peer, Header: http.Header{ForwardedFor: c.headers}}
		if got := proxies.Caller(r).String(); got != c.want {
			t.Errorf("%s with %q: got %s, want %s", c.peer, c.headers, got, c.want)
		}
	}
	if _, err := ParseProxies("proxy.example"); err == nil {
		t.Error("a name was accepted as an address")
	}
}
