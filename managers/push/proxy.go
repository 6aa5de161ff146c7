package push

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"regexp"
	"strings"
	"time"
)

// proxiedLookupTimeout is short, because a node behind a proxy may have no resolver that answers.
const proxiedLookupTimeout = time.Second

// numericHost matches hosts such as 127.1 and 0x7f000001, which a proxy may take for addresses.
var numericHost = regexp.MustCompile(`(^|\.)([0-9]+|0x[0-9a-f]*)$`)

// useProxy sends all requests through Config.Proxy. The operator has chosen the proxy, so it may have any
// address. The guard checks the receiver instead.
func (m *Member) useProxy(receiver *url.URL) {
	m.host += " (through the proxy)"
	m.proxyAnswers = receiver.Scheme == "http"
	m.transport.Proxy = func(*http.Request) (*url.URL, error) { return m.cfg.Proxy() }
	m.transport.DialContext = func(ctx context.Context, network, proxy string) (net.Conn, error) {
		if err := m.guard.checkProxied(ctx, receiver.Hostname()); err != nil {
			return nil, err
		}
		return m.guard.dial(ctx, network, proxy)
	}
}

// isDown reports whether a status says that the receiver cannot get events at present.
func (m *Member) isDown(status int) bool {
	switch status {
	case http.StatusTooManyRequests, http.StatusServiceUnavailable:
		return true
	case http.StatusProxyAuthRequired, http.StatusBadGateway, http.StatusGatewayTimeout:
		return m.proxyAnswers
	}
	return false
}

// checkProxied refuses a host if any of its addresses is refused, since the proxy chooses among them.
// A name that this node cannot resolve is left to the proxy.
func (g *guard) checkProxied(ctx context.Context, host string) error {
	name := strings.ToLower(strings.TrimRight(host, "."))
	var found []netip.Addr
	switch literal, err := netip.ParseAddr(name); {
	case err == nil:
		found = append(found, literal)
	case strings.HasSuffix("."+name, ".localhost"):
		found = append(found, netip.AddrFrom4([4]byte{127, 0, 0, 1}))
	case numericHost.MatchString(name) || strings.ContainsFunc(name, func(r rune) bool { return r > '~' }):
		return fmt.Errorf("the host %q is neither a name in ASCII nor an address in its usual form", host)
	default:
		lookup, cancel := context.WithTimeout(ctx, proxiedLookupTimeout)
		defer cancel()
		found, _ = g.resolve(lookup, "ip", host)
	}
	for _, a := range found {
		if !g.allows(a) {
			return fmt.Errorf("the address %s %w", a.Unmap(), errRefused)
		}
	}
	return nil
}
