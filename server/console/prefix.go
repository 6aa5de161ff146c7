package console

import (
	"net/http"
	"regexp"
	"strings"

	"github.com/edri-io/edri/server/console/internal/show"
)

// A proxy may serve the console under any path. Pages and actions write their addresses with Base, and
// the finished answer gets the browser's path instead. The script knows that path from its own address,
// and sends it in baseHeader. A browser's first request lacks the header, so its files and redirects
// have relative addresses, and the script asks for the page again.
const baseHeader = "Edri-Console-Base"

// basePattern admits no other hostname, and nothing that HTML or a cookie would need to escape.
var basePattern = regexp.MustCompile(`^(/[\w.~%@:+,=-]{1,100}){0,10}/$`)

// baseOf returns the path that stands for Base in the browser.
func baseOf(r *http.Request) string {
	base := r.Header.Get(baseHeader)
	if base == "" {
		base = strings.TrimSuffix(r.Header.Get("X-Forwarded-Prefix"), "/") + show.Base
	}
	if !basePattern.MatchString(base) {
		return show.Base
	}
	return base
}

// relativeBase returns the way from a request's address to Base.
func relativeBase(r *http.Request) string {
	return "./" + strings.Repeat("../", strings.Count(strings.TrimPrefix(r.URL.EscapedPath(), show.Base), "/"))
}

// browserAddress returns an address of the console as the browser must ask for it.
func browserAddress(r *http.Request, address string) string {
	rest := strings.TrimPrefix(address, show.Base)
	if strings.Contains(r.Header.Get("Accept"), "text/html") { // the browser asks, not the script
		return relativeBase(r) + rest
	}
	return baseOf(r) + rest
}

// withBrowserLinks moves the links and forms of finished HTML to the browser's path. Data stays as it is,
// since its quotes are escaped.
func withBrowserLinks(r *http.Request, html string) string {
	base := baseOf(r)
	if base == show.Base {
		return html
	}
	return strings.NewReplacer(` href="`+show.Base, ` href="`+base, ` action="`+show.Base, ` action="`+base).Replace(html)
}
