package gateway

import (
	"net/http"
	"net/url"
	"strings"
)

const (
	// messageCookie carries a route's message over its redirect, to any gateway. Pages escape its text. It
	// needs no signature, because a link cannot set it: a forged message only fools its author.
	messageCookie  = "edri-message"
	messageSeconds = 60
	// maxMessageText is the most characters of a message. Escaped, they fit the 4 KiB of a cookie, and of the
	// headers that nginx accepts by default.
	maxMessageText = 200
)

// leaveMessage gives a browser the route's message, with the fields of the response and the request.
func (x *exchange) leaveMessage(rt *route, answer fields) {
	if rt.message == nil || !prefersHTML(x.r) {
		return
	}
	text, _ := rt.message.fill(func(name string) (string, error) {
		if answer.has(name) {
			return answer.text(name), nil
		}
		return x.fields.text(name), nil
	})
	x.setMessage(url.QueryEscape(truncate(maxMessageText, text)), messageSeconds)
}

func (x *exchange) setMessage(value string, seconds int) {
	http.SetCookie(x.w, &http.Cookie{
		Name: messageCookie, Value: value, Path: x.prefix + "/", MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// waitingMessage returns the message that waits for a page. A script's request or a page
// without a place for the message leaves it for the next page.
func (x *exchange) waitingMessage(p *page) string {
	if !p.hasMessage || x.r.Method != http.MethodGet {
		return ""
	}
	cookie, err := x.r.Cookie(messageCookie)
	if err != nil || !prefersHTML(x.r) {
		return ""
	}
	text, _ := url.QueryUnescape(cookie.Value)
	return strings.ToValidUTF8(text, "")
}

// makePageWithMessage deletes the message only if the page can be made. After a deletion, another tab
// often asks for the missing page before the redirect arrives.
func (x *exchange) makePageWithMessage(of *route, given fields, message string) (*rendered, error) {
	html, err := x.makePage(of, given, map[string]any{"Message": message})
	if err != nil {
		return nil, err
	}
	x.showsMessage = true
	x.setMessage("", -1)
	return html, nil
}
