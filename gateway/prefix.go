package gateway

import (
	"crypto/rand"
	"net/http"
	"net/url"
	"regexp"
	"strings"
)

// forwardedPrefix is the header in which a proxy names the path that it has removed from the URL.
const forwardedPrefix = "X-Forwarded-Prefix"

const maxPrefixBytes = 256

// prefixMark is the placeholder for the prefix in a page. It has only letters and digits, which
// templates leave unchanged in every context.
var prefixMark = "prefix" + rand.Text()

// prefixForm is a path that needs no escaping in HTML or scripts, and that cannot lead to another hostname.
var prefixForm = regexp.MustCompile(`^(/[\w.~%@:+-]+)+$`)

// prefixOf returns the path under which the client sees the site, without a slash at its end. A proxy
// or http.StripPrefix has removed that path from the request.
//
// Any client may send the header. It changes only that client's answer, because cached pages and live
// blocks have the prefix in their names.
func prefixOf(r *http.Request) string {
	prefix := strings.TrimSuffix(r.Header.Get(forwardedPrefix), "/")
	if sent, _, _ := strings.Cut(r.RequestURI, "?"); sent != r.URL.Path && strings.HasPrefix(sent, "/") {
		if stripped, ok := strings.CutSuffix(sent, r.URL.EscapedPath()); ok {
			prefix += stripped
		}
	}
	if prefix == "" || len(prefix) > maxPrefixBytes || !prefixForm.MatchString(prefix) || hasDots(prefix) {
		return ""
	}
	return prefix
}

// locate returns the target of a redirect as the client must request it. Only paths that the site
// serves get the prefix: any other path belongs to another application, or has the prefix already.
func (o responder) locate(target string) string {
	if o.prefix == "" || !strings.HasPrefix(target, "/") {
		return target
	}
	u, err := url.Parse(target)
	if err != nil || u.Host != "" {
		return target
	}
	if _, pattern := o.mux.Handler(&http.Request{Method: http.MethodGet, URL: u}); pattern == anyPattern {
		return target
	}
	return o.prefix + target
}

// dispatch passes a request to its route.
func (s *servedSite) dispatch(w http.ResponseWriter, r *http.Request) {
	if prefix := prefixOf(r); prefix != "" {
		h, _ := s.mux.Handler(r)
		if _, registered := h.(http.HandlerFunc); !registered { // the mux redirects, as from /assets to /assets/
			w = prefixedRedirect{w, prefix}
		}
	}
	s.mux.ServeHTTP(w, s.asMeant(r))
}

// prefixedRedirect puts the prefix before the Location of its answer.
type prefixedRedirect struct {
	http.ResponseWriter
	prefix string
}

// WriteHeader implements http.ResponseWriter.
func (w prefixedRedirect) WriteHeader(status int) {
	w.Header().Set("Location", w.prefix+w.Header().Get("Location"))
	w.ResponseWriter.WriteHeader(status)
}
