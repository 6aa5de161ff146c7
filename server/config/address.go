package config

import (
	"fmt"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"
)

// checkListenAddress accepts HOST:PORT, where an empty host is every interface
// and port 0 one that is free.
func checkListenAddress(s string) error {
	_, port, err := net.SplitHostPort(s)
	if err != nil {
		return fmt.Errorf("%q is not HOST:PORT", s)
	}
	return checkPort(s, port, 0)
}

// CheckDialAddress accepts HOST:PORT that another machine can dial.
func CheckDialAddress(s string) error { return checkDialable(s, 1) }

func checkDialable(s string, lowestPort uint64) error {
	hostname, port, err := net.SplitHostPort(s)
	if err != nil {
		return fmt.Errorf("%q is not HOST:PORT", s)
	}
	if isUnspecified(hostname) {
		return fmt.Errorf("%q: others cannot dial a wildcard address; name one address", s)
	}
	if strings.ContainsAny(hostname, " =,/@") {
		return fmt.Errorf("%q: %q is not a host", s, hostname)
	}
	return checkPort(s, port, lowestPort)
}

func checkPort(s, port string, lo uint64) error {
	if n, err := strconv.ParseUint(port, 10, 16); err != nil || n < lo {
		return fmt.Errorf("%q: port %q is not a number from %d to 65535", s, port, lo)
	}
	return nil
}

// checkAPIAddress accepts an address that a client can dial: HOST:PORT, or a URL if a
// proxy serves TLS.
func checkAPIAddress(s string) error {
	if !isURL(s) {
		return CheckDialAddress(s)
	}
	u, err := url.Parse(s)
	if err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" ||
		u.User != nil || u.RawQuery != "" || u.Fragment != "" {
		return fmt.Errorf("%q is not a URL such as https://edri.example.org", s)
	}
	return nil
}

// Hostnames are the names by which browsers may reach the API over loopback.
func (c Config) Hostnames() []string {
	names := slices.Clip(c.AllowHosts)
	for _, address := range []string{c.Listen, c.Advertise} {
		if u, err := url.Parse(address); isURL(address) && err == nil {
			address = u.Host
		}
		if address != "" {
			names = append(names, address)
		}
	}
	return names
}

func isURL(s string) bool { return strings.Contains(s, "://") }

func isUnspecified(hostname string) bool {
	if hostname == "" {
		return true
	}
	ip, err := netip.ParseAddr(hostname)
	return err == nil && ip.IsUnspecified()
}

// IsLoopback reports whether only this machine reaches the address. It is false for every host name
// except localhost, since a name's address can change.
func IsLoopback(address string) bool {
	hostname, _, err := net.SplitHostPort(address)
	if err != nil {
		return false
	}
	if strings.EqualFold(hostname, "localhost") {
		return true
	}
	ip, err := netip.ParseAddr(hostname)
	return err == nil && ip.Unmap().IsLoopback()
}
