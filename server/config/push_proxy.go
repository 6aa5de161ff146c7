package config

import (
	"errors"
	"fmt"
	"net/netip"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/edri-io/edri/internal/base/remote"
	"github.com/edri-io/edri/internal/base/secrets"
)

// PushProxy is the HTTP proxy through which a node pushes.
type PushProxy struct {
	URL    string // empty: none
	Secret string // names the secret with USER:PASSWORD; empty: none
	Except string // domains, addresses and networks that are reached directly, separated by commas
}

var domainName = regexp.MustCompile(`^\.?[a-z0-9_-]+(\.[a-z0-9_-]+)*$`)

// check does not quote the URL, which may hold a password.
func (p *PushProxy) check() *problem {
	if *p == (PushProxy{}) {
		return nil
	}
	switch u, err := url.Parse(p.URL); {
	case err != nil || u.Scheme != "http" && u.Scheme != "https" || u.Hostname() == "" || u.RequestURI() != "/":
		return &problem{"push-proxy", errors.New("must be a URL without a path, such as http://proxy.example.org:3128")}
	case u.User != nil:
		return &problem{"push-proxy", errors.New("has a user or a password; put USER:PASSWORD into a secret, and name it in push-proxy-secret")}
	}
	if err := secrets.CheckName(p.Secret); p.Secret != "" && err != nil {
		return &problem{"push-proxy-secret", err}
	}
	for _, entry := range p.exceptions() {
		if _, err := remote.ParseProxies(entry); err != nil && !domainName.MatchString(entry) {
			return wrong("push-proxy-except", "%q must be a domain, an address or a network, such as example.org or 10.0.0.0/8", entry)
		}
	}
	return nil
}

func (p *PushProxy) exceptions() []string {
	return strings.Fields(strings.ToLower(strings.ReplaceAll(p.Except, ",", " ")))
}

// isDirect reports whether a URL's host is among the exceptions. It resolves no name.
func (p *PushProxy) isDirect(hostname string) bool {
	hostname = strings.ToLower(strings.TrimSuffix(hostname, "."))
	address, _ := netip.ParseAddr(hostname) // no network contains the zero address
	return slices.ContainsFunc(p.exceptions(), func(entry string) bool {
		if networks, err := remote.ParseProxies(entry); err == nil {
			return networks[0].Contains(address)
		}
		return strings.HasSuffix("."+hostname, "."+strings.TrimPrefix(entry, "."))
	})
}

// ForReceiver returns push.Config.Proxy for a receiver's URL.
func (p *PushProxy) ForReceiver(receiver string, dir secrets.Dir) func() (*url.URL, error) {
	if u, err := url.Parse(receiver); p.URL == "" || err != nil || p.isDirect(u.Hostname()) {
		return nil
	}
	read := dir.Reader(p.Secret)
	return func() (*url.URL, error) {
		proxy, err := url.Parse(p.URL)
		if err != nil || p.Secret == "" {
			return proxy, err
		}
		text, err := read()
		if err != nil {
			return nil, err
		}
		user, password, ok := strings.Cut(text, ":")
		if !ok {
			return nil, fmt.Errorf("secret %s: must have USER:PASSWORD for the proxy", p.Secret)
		}
		proxy.User = url.UserPassword(user, password)
		return proxy, nil
	}
}
