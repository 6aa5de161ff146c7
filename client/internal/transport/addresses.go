package transport

import (
	"fmt"
	"net/netip"
	"net/url"
	"slices"
	"strings"
)

// DefaultPort is the port of an address without one.
const DefaultPort = "7420"

// socketScheme is the prefix of a Unix socket's address.
const socketScheme = "unix:"

// Addresses decides by which URL a client calls a node.
type Addresses struct {
	Servers    []string // the configured servers
	TLS, Token bool     // which credentials the client has
}

// MemberURL converts the URL that a node advertises to the URL that this client must call. The result has the same
// normalised form as Servers.
func (a Addresses) MemberURL(named string) (string, error) {
	base, err := a.Normalise(named)
	if err != nil || slices.Contains(a.Servers, base) {
		return base, err
	}
	if strings.HasPrefix(base, socketScheme) || !a.TLS && !a.Token && slices.ContainsFunc(a.Servers, IsSocket) {
		return "", fmt.Errorf("cannot call %s: this client has a socket, and no credentials for the network; give it a certificate or a token", base)
	}
	if rest, plain := strings.CutPrefix(base, "http://"); plain && (a.TLS || a.Token && !IsConfidential(base)) {
		return "https://" + rest, nil
	}
	return base, nil
}

// Normalise checks an address, and adds the default scheme and port to a short one.
func (a Addresses) Normalise(s string) (string, error) {
	raw := strings.TrimSpace(s)
	if path, ok := strings.CutPrefix(raw, socketScheme); ok {
		path = strings.TrimPrefix(path, "//") // as in URLs: unix:///var/lib/edri/admin.sock
		if path == "" {
			return "", fmt.Errorf("check server %q: the socket's path is missing; write unix:/PATH/admin.sock", s)
		}
		return socketScheme + path, nil
	}
	short := !strings.Contains(raw, "://")
	if address, err := netip.ParseAddr(raw); err == nil && address.Is6() {
		raw = "[" + raw + "]"
	}
	if short {
		raw = "http://" + raw
	}
	u, err := url.Parse(raw)
	if err != nil {
		return "", fmt.Errorf("check server %q: %w", s, err)
	}
	if short && u.Hostname() != "" && u.Port() == "" {
		u.Host = strings.TrimSuffix(u.Host, ":") + ":" + DefaultPort
	}
	if short && (a.TLS || a.Token && !isLoopback(u.Hostname())) {
		u.Scheme = "https"
	}
	switch {
	case u.Scheme != "http" && u.Scheme != "https":
		return "", fmt.Errorf("check server %q: scheme %q is neither http, https nor unix", s, u.Scheme)
	case u.Host == "":
		return "", fmt.Errorf("check server %q: no host; write a URL such as http://127.0.0.1:7420", s)
	case u.RawQuery != "" || u.Fragment != "" || u.User != nil:
		return "", fmt.Errorf("check server %q: the URL has more than scheme, host and path; remove the rest", s)
	}
	return u.Scheme + "://" + u.Host + strings.TrimRight(u.Path, "/"), nil
}

// IsSocket reports whether an address names a Unix socket.
func IsSocket(server string) bool { return strings.HasPrefix(server, socketScheme) }
