package gateway

import (
	"net/http"
	"net/textproto"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"
)

// cookiesOf returns a request's cookies by their names. The first cookie of a name counts.
//
// net/http drops a value with a quote or a character beyond ASCII, but browsers send such values, for example JSON.
// Such a value never replaces one that net/http accepts.
func cookiesOf(r *http.Request) map[string]string {
	cookies := map[string]string{}
	for _, c := range slices.Backward(r.Cookies()) {
		cookies[c.Name] = c.Value
	}
	for _, line := range r.Header["Cookie"] {
		for pair := range strings.SplitSeq(line, ";") {
			name, value, _ := strings.Cut(textproto.TrimString(pair), "=") // a space beyond ASCII makes another name
			_, known := cookies[name]
			isText := utf8.ValidString(value) && !strings.ContainsFunc(value, unicode.IsControl)
			if !known && isText && (&http.Cookie{Name: name}).Valid() == nil {
				cookies[name] = value
			}
		}
	}
	return cookies
}

func (x *exchange) setCookies(cookies []string) {
	for _, cookie := range cookies {
		x.w.Header().Add("Set-Cookie", cookie)
	}
}

// setGuardCookies adds a guard's cookies to an answer that is still to be made. That answer may be a static file, or
// a response that its handler has marked as public. A cache would then give the cookies to other clients.
func (x *exchange) setGuardCookies(cookies []string) {
	if len(cookies) > 0 {
		x.setCookies(cookies)
		x.w = unstored{x.w}
		forbidStoring(x.w.Header()) // for an answer that writes nothing
	}
}

// staticRequest returns the request for a static file. If the answer has a guard's cookies, the request loses the
// conditions that lead to 304: a cache adds the headers of a 304 to the copy that it already shares.
func (x *exchange) staticRequest() *http.Request {
	if _, hasCookies := x.w.(unstored); !hasCookies {
		return x.r
	}
	r := x.r.Clone(x.r.Context())
	r.Header.Del("If-None-Match")
	r.Header.Del("If-Modified-Since")
	return r
}

// unstored keeps an answer out of all caches, whatever headers the answer has set.
type unstored struct{ http.ResponseWriter }

// WriteHeader implements http.ResponseWriter.
func (w unstored) WriteHeader(status int) {
	forbidStoring(w.Header())
	w.ResponseWriter.WriteHeader(status)
}

// Write implements http.ResponseWriter.
func (w unstored) Write(p []byte) (int, error) {
	forbidStoring(w.Header())
	return w.ResponseWriter.Write(p)
}

// Unwrap lets http.ResponseController flush, set deadlines and take the connection over.
func (w unstored) Unwrap() http.ResponseWriter { return w.ResponseWriter }

// forbidStoring also removes the headers that proxies prefer to Cache-Control, such as CDN-Cache-Control.
func forbidStoring(h http.Header) {
	for name := range h {
		if strings.HasSuffix(name, "-Cache-Control") || name == "Surrogate-Control" || name == "X-Accel-Expires" {
			delete(h, name)
		}
	}
	h["Cache-Control"] = noStore
}
