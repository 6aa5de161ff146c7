package headers

import (
	"net/http"
	"net/textproto"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/edri-io/edri/internal/format/sse"
)

// IsRead reports whether the method is GET or HEAD.
func IsRead(r *http.Request) bool { return r.Method == http.MethodGet || r.Method == http.MethodHead }

// IsForm reports whether the fields of a request may come from an HTML form, which leaves out the boxes
// that are not ticked.
func IsForm(r *http.Request) bool {
	media, _, _ := strings.Cut(r.Header.Get("Content-Type"), ";")
	return IsRead(r) || strings.EqualFold(media, ContentForm) || strings.EqualFold(media, ContentParts)
}

// IsWebSocket reports whether the client asks to upgrade to WebSocket.
func IsWebSocket(r *http.Request) bool {
	return slices.ContainsFunc(r.Header["Upgrade"], func(to string) bool { return strings.Contains(strings.ToLower(to), "websocket") })
}

// IsEventSource reports whether the client asks for server-sent events.
func IsEventSource(r *http.Request) bool {
	return IsRead(r) && strings.HasPrefix(r.Header.Get("Accept"), sse.MediaType)
}

// IsSecure reports whether the client uses HTTPS. A proxy need not say so, but then the Origin of a form does.
func IsSecure(r *http.Request) bool {
	return r.TLS != nil || r.Header.Get("X-Forwarded-Proto") == "https" || strings.HasPrefix(r.Header.Get("Origin"), "https://")
}

// InheritsQuery reports whether a browser has posted a form to the URL of the form's page.
func InheritsQuery(r *http.Request) bool {
	return !IsRead(r) && IsForm(r) && strings.HasSuffix(r.Referer(), r.URL.RequestURI())
}

// Offers reports whether a client offers a subprotocol.
func Offers(r *http.Request, protocol string) bool {
	for offered := range strings.SplitSeq(strings.Join(r.Header.Values("Sec-WebSocket-Protocol"), ","), ",") {
		if strings.EqualFold(strings.TrimSpace(offered), protocol) {
			return true
		}
	}
	return false
}

// CookiesOf returns a request's cookies by their names. The first cookie of a name counts.
//
// net/http drops a value with a quote or a character beyond ASCII, but browsers send such values, for example JSON.
// Such a value never replaces one that net/http accepts.
func CookiesOf(r *http.Request) map[string]string {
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
