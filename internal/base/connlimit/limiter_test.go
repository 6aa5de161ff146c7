package connlimit

import (
	"log/slog"
	"net"
	"net/netip"
	"testing"

	"github.com/edri-io/edri/internal/base/remote"
)

// connFrom is a connection in memory that claims an address.
type connFrom struct {
	net.Conn
	address string
}

func (c connFrom) RemoteAddr() net.Addr { return &net.TCPAddr{IP: net.ParseIP(c.address)} }
func (c connFrom) Close() error         { return nil }

// fill connects from an address until it is refused.
func fill(l *Limiter, address string) (taken []net.Conn) {
	for range 1000 {
		if conn := l.Take(connFrom{address: address}); conn != nil {
			taken = append(taken, conn)
		}
	}
	return taken
}

func TestOneAddressCannotShutTheOthersOut(t *testing.T) {
	t.Parallel()
	l := New(Config{Most: 64, Proxies: remote.Proxies{netip.MustParsePrefix("10.0.0.9/32")}, Logger: slog.New(slog.DiscardHandler)})
	var all []net.Conn
	for _, step := range []struct {
		address string
		want    int
	}{{"2001:db8::1", 56}, {"2001:db8::2", 0}, {"10.0.0.2", 3}, {"10.0.0.9", 5}, {"10.0.0.3", 0}} {
		taken := fill(l, step.address)
		if len(taken) != step.want {
			t.Errorf("%s got %d connections, want %d", step.address, len(taken), step.want)
		}
		all = append(all, taken...)
	}
	for _, conn := range append(all, all...) {
		_ = conn.Close()
	}
	if l.Open() != 0 || len(l.from) != 0 {
		t.Errorf("after all have closed, %d connections count, from %v", l.Open(), l.from)
	}
}

func TestARefusalSaysThatFilesRunShort(t *testing.T) {
	t.Parallel()
	for mostOfOne, want := range map[int]string{2000: OpenFiles, 2: PerAddress} {
		l := New(Config{MostOfOne: mostOfOne, Logger: slog.New(slog.DiscardHandler)})
		busy, lastFile := netip.MustParseAddr("10.0.0.2"), l.cfg.User.Ceiling()-1
		fill(l, busy.String())
		if got := l.enter(&slot{from: busy, descriptor: lastFile}); got != want {
			t.Errorf("with %d for each address, the limit is %q, want %q", mostOfOne, got, want)
		}
		if got := l.move(&slot{descriptor: lastFile}, busy); got != want {
			t.Errorf("with %d for each address, the limit behind a proxy is %q, want %q", mostOfOne, got, want)
		}
	}
}
