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

// GuardHostnames keeps web pages from a node of this machine that they reach by a name of their
// own, which they have point to the loopback interface (DNS rebinding): to the browser the
// node is then a part of their site. A browser's request over loopback needs a hostname that no
// page can take: an address, localhost, or one of names; "*" stands for any. Programs are not
// asked for it, because containers and proxies call a node by names that it does not know.
//
// A proxy on the node's machine needs its hostname in names if it passes on the browser's hostname. A node in a container
// cannot see that its port is published on loopback, so it does not make this check. http.CrossOriginProtection would
// add nothing: writes already need a CORS preflight, which the node never allows.
func GuardHostnames(names []string, next http.Handler) http.Handler {
	refuse := apierror.Refusal()
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		name := hostname(r.Host)
		if !overLoopback(r) || !fromBrowser(r) || isOwnHostname(name, names) {
			next.ServeHTTP(w, r)
			return
		}
		refuse(w, r, event.Errorf(event.CodeDenied, "host %q: browsers may not reach this node by this name; to allow it, add it to the setting allow-hosts", name))
	})
}

// hostname returns the name in HOST or HOST:PORT, in lower case.
func hostname(address string) string {
	if name, _, err := net.SplitHostPort(address); err == nil {
		address = name
	}
	return strings.ToLower(strings.TrimSuffix(strings.Trim(address, "[]"), "."))
}

func isOwnHostname(asked string, names []string) bool {
	if _, err := netip.ParseAddr(asked); err == nil {
		return true
	}
	return asked == "localhost" || strings.HasSuffix(asked, ".localhost") ||
		slices.ContainsFunc(names, func(name string) bool { return name == "*" || hostname(name) == asked })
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
