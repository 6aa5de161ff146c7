package push

import (
	"errors"
	"net"
	"net/netip"
	"net/url"
	"syscall"
	"testing"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/internal/base/oslimit"
)

// The test lowers a limit of the process, so it is not parallel.
func TestPushesLeaveFilesToTheNode(t *testing.T) {
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	defer port.Close()
	var before syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &before); err != nil {
		t.Fatal(err)
	}
	if err := syscall.Setrlimit(syscall.RLIMIT_NOFILE, &syscall.Rlimit{Cur: 128, Max: before.Max}); err != nil {
		t.Fatal(err)
	}
	defer func() { _ = syscall.Setrlimit(syscall.RLIMIT_NOFILE, &before) }()

	address := port.Addr().String()
	for name, proxy := range map[string]func() (*url.URL, error){
		"direct":  nil,
		"proxied": func() (*url.URL, error) { return url.Parse("http://" + address) },
	} {
		m, err := New(Config{
			Subscription: event.Subscription{Name: "s", Target: &event.Target{Push: "http://" + address}},
			Allow:        []netip.Prefix{netip.MustParsePrefix("127.0.0.1/32")}, Proxy: proxy,
		})
		for err == nil {
			var conn net.Conn
			conn, err = m.transport.DialContext(t.Context(), "tcp", address)
			if err == nil {
				defer conn.Close()
			}
		}
		if !errors.Is(err, oslimit.ErrFiles) {
			t.Errorf("%s: got %v, want a refusal before the files run out", name, err)
		}
	}
}
