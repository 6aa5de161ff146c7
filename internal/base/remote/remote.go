package remote

import "net/netip"

// siteBits is how many bits of an IPv6 address name a network. A machine can have all
// addresses of its network, and so evade a limit for each.
const siteBits = 64

// Address returns the IP address in HOST:PORT, in the same form however it was written; the zero
// Addr if there is none, as for callers over a socket.
func Address(hostPort string) netip.Addr {
	from, err := netip.ParseAddrPort(hostPort)
	if err != nil {
		return netip.Addr{}
	}
	return from.Addr().Unmap().WithZone("")
}

// Network returns the address for which a limit counts a caller at the address: that of IPv4, or
// the network of IPv6.
func Network(a netip.Addr) netip.Addr {
	if !a.Is6() || a.IsLoopback() || a.IsLinkLocalUnicast() {
		return a
	}
	return netip.PrefixFrom(a, siteBits).Masked().Addr()
}
