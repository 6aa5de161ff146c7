package remote

import (
	"fmt"
	"net/http"
	"net/netip"
	"slices"
	"strings"
)

// ForwardedFor is the header to which each proxy appends the address of its caller.
const ForwardedFor = "X-Forwarded-For"

// Proxies are the networks of trusted proxies.
type Proxies []netip.Prefix

// ParseProxies reads addresses and networks with commas between them, such as "127.0.0.1,10.0.0.0/8".
func ParseProxies(list string) (Proxies, error) {
	var proxies Proxies
	for _, text := range strings.Fields(strings.ReplaceAll(list, ",", " ")) {
		network, err := netip.ParsePrefix(text)
		if a, notOne := netip.ParseAddr(text); notOne == nil {
			network, err = a.Unmap().Prefix(a.Unmap().BitLen())
		}
		if err != nil {
			return nil, fmt.Errorf("%q must be an IP address or a network, such as 10.0.0.0/8", text)
		}
		proxies = append(proxies, network)
	}
	return proxies, nil
}

// Caller returns the address of a request's client: the last one on its way that is not a trusted
// proxy. Entries before that one are ignored, because the client can write them.
func (p Proxies) Caller(r *http.Request) netip.Addr {
	caller := Address(r.RemoteAddr)
	if !p.Has(caller) {
		return caller
	}
	for _, entry := range slices.Backward(strings.Split(strings.Join(r.Header[ForwardedFor], ","), ",")) {
		entry = strings.TrimSpace(entry)
		hop := Address(entry) // some proxies add the port
		if a, err := netip.ParseAddr(strings.Trim(entry, "[]")); err == nil {
			hop = a.Unmap().WithZone("")
		}
		if !hop.IsValid() {
			break
		}
		caller = hop
		if !p.Has(hop) {
			break
		}
	}
	return caller
}

// Has reports whether an address is a trusted proxy.
func (p Proxies) Has(a netip.Addr) bool {
	return slices.ContainsFunc(p, func(network netip.Prefix) bool { return network.Contains(a) })
}
