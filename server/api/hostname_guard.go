package api

import (
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/server/api/internal/apierror"
)

// GuardHosts keeps web pages from a node of this machine that they reach by a name of their
// own, which they have point to the loopback interface (DNS rebinding): to the browser the
// node is then a part of their site. A browser's request over loopback needs a host that no
// page can take: an address, localhost, or one of names; "*" stands for any. Programs are not
// asked for it, because containers and proxies call a node by names that it does not know.
//
// A proxy on the node's machine needs its host in names if it passes on the browser's host. A node in a container
// cannot see that its port is published on loopback, so it does not make this check. http.CrossOriginProtection would
// add nothing: writes already need a CORS preflight, which the node never allows.
func GuardHosts(names []string, next http.Handler) http.Handler {
	refuse := apierror.Refusal()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		host := hostname(r.Host)
		if !overLoopback(r) || !fromBrowser(r) || isOwnHost(host, names) {
			next.ServeHTTP(w, r)
			return
		}
		refuse(w, r, event.Errorf(event.CodeDenied, "host %q: browsers may not reach this node by this name; to allow it, add it to the setting allow-hosts", host))
	})
}

// hostname returns the host of HOST or HOST:PORT, in lower case.
func hostname(host string) string {
	if name, _, err := net.SplitHostPort(host); err == nil {
		host = name
	}
	return strings.ToLower(strings.TrimSuffix(strings.Trim(host, "[]"), "."))
}

func isOwnHost(host string, names []string) bool {
	if _, err := netip.ParseAddr(host); err == nil {
		return true
	}
	return host == "localhost" || strings.HasSuffix(host, ".localhost") ||
		slices.ContainsFunc(names, func(name string) bool { return name == "*" || hostname(name) == host })
}

func overLoopback(r *http.Request) bool {
	local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr)
	return ok && local.IP.IsLoopback()
}

// fromBrowser reports whether a browser sent a request. Pages cannot change the headers that
// tell it, but for Accept-Language, which they cannot leave out.
//
// Sec-Fetch-Site is there only where the browser trusts the connection, and Origin is not in
// a page's reads of its own site. Of these all browsers say a language and take deflate.
// Fetch of Node says a language too, with Sec-Fetch-Mode alone, and Deno's takes no deflate.
func fromBrowser(r *http.Request) bool {
	has := func(name string) bool { return len(r.Header.Values(name)) > 0 }
	return has("Sec-Fetch-Site") || has("Origin") ||
		has("Accept-Language") && !has("Sec-Fetch-Mode") && strings.Contains(r.Header.Get("Accept-Encoding"), "deflate")
}
