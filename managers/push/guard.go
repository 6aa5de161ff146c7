package push

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/edri-io/edri/internal/base/oslimit"
)

const (
	// dialTimeout limits the look-up of a name, and the connection to each of its addresses.
	dialTimeout = 5 * time.Second
	// nextAddressAfter is how long an address may stay silent before the next one is tried too (RFC 8305).
	nextAddressAfter = 300 * time.Millisecond
	// maxAddresses is how many addresses of a name are tried.
	maxAddresses = 16
)

var errRefused = errors.New("is on the node's own machine or link; to push there, add it to the setting push-allow")

var (
	// ownNetworks reach the node's machine or its cloud's metadata, though they are neither loopback nor link-local.
	ownNetworks = []netip.Prefix{
		netip.MustParsePrefix("0.0.0.0/8"), netip.MustParsePrefix("::/96"), netip.MustParsePrefix("fd00:ec2::/32"),
		netip.MustParsePrefix("fd20:ce::254/128"), netip.MustParsePrefix("100.100.100.200/32"), netip.MustParsePrefix("168.63.129.16/32"),
	}
	// nat64 has an IPv4 address in its last four bytes.
	nat64 = netip.MustParsePrefix("64:ff9b::/96")
)

// guard dials only addresses to which a push may go.
type guard struct {
	allow   []netip.Prefix
	resolve func(ctx context.Context, network, host string) ([]netip.Addr, error)
	dial    func(ctx context.Context, network, address string) (net.Conn, error)
}

func newGuard(allow []netip.Prefix) *guard {
	return &guard{allow: allow, resolve: net.DefaultResolver.LookupNetIP, dial: dialWithinLimit}
}

// dialWithinLimit connects to a receiver or a proxy, unless the node needs its remaining files for itself.
func dialWithinLimit(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Timeout: dialTimeout}
	return oslimit.Push.Keep(dialer.DialContext(ctx, network, address))
}

func (g *guard) allows(a netip.Addr) bool {
	a = a.Unmap().WithZone("")
	has := func(network netip.Prefix) bool { return network.Contains(a) }
	switch {
	case slices.ContainsFunc(g.allow, has):
		return true
	case has(nat64):
		b := a.As16()
		return g.allows(netip.AddrFrom4([4]byte(b[12:])))
	}
	return a.IsGlobalUnicast() && !slices.ContainsFunc(ownNetworks, has) // private addresses are global unicast
}

// dialChecked resolves a host once, and dials the allowed addresses by their numbers.
func (g *guard) dialChecked(ctx context.Context, network, address string) (net.Conn, error) {
	host, port, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	lookup, cancel := context.WithTimeout(ctx, dialTimeout)
	found, err := g.resolve(lookup, "ip", host)
	cancel()
	if err != nil {
		return nil, err
	}
	err = fmt.Errorf("%s has no address", host)
	var allowed []string
	for _, a := range found {
		if a = a.Unmap(); !g.allows(a) {
			err = fmt.Errorf("the address %s %w", a, errRefused)
		} else if len(allowed) < maxAddresses {
			allowed = append(allowed, net.JoinHostPort(a.String(), port))
		}
	}
	if len(allowed) == 0 {
		return nil, err
	}
	return g.dialAny(ctx, network, allowed)
}

// dialAny returns the first connection to one of the addresses, or the first error.
func (g *guard) dialAny(ctx context.Context, network string, addresses []string) (conn net.Conn, first error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	type dialled struct {
		conn net.Conn
		err  error
	}
	results := make(chan dialled)
	for running := 0; running > 0 || len(addresses) > 0; {
		var next <-chan time.Time
		if len(addresses) > 0 {
			address := addresses[0]
			addresses, running, next = addresses[1:], running+1, time.After(nextAddressAfter)
			go func() {
				conn, err := g.dial(ctx, network, address)
				results <- dialled{conn, err}
			}()
		}
		select {
		case <-next:
		case r := <-results:
			switch running--; {
			case r.err == nil && conn == nil:
				conn, addresses = r.conn, nil
				cancel()
			case r.err == nil:
				_ = r.conn.Close() // another was first
			case first == nil:
				first = r.err
			}
		}
	}
	if conn != nil {
		return conn, nil
	}
	return nil, first
}
