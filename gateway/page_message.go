package gateway

import (
	"net/http"
	"net/url"
	"strings"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/templates"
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
func (x *exchange) leaveMessage(rt *sitedef.Route, answer eventdata.Fields) {
	if rt.Message == nil || !headers.PrefersHTML(x.r) {
		return
	}
	text, _ := rt.Message.Fill(func(name string) (string, error) {
		if answer.Has(name) {
			return answer.Text(name), nil
		}
		return x.fields.Text(name), nil
	})
	x.out().setMessage(url.QueryEscape(truncate(maxMessageText, text)), messageSeconds)
}

func (o responder) setMessage(value string, seconds int) {
	http.SetCookie(o.w, &http.Cookie{
		Name: messageCookie, Value: value, Path: o.prefix + "/", MaxAge: seconds, HttpOnly: true, SameSite: http.SameSiteLaxMode,
	})
}

// waitingMessage returns the message that waits for a page. A script's request or a page
// without a place for the message leaves it for the next page.
func (m pageMaker) waitingMessage(p *templates.Page) string {
	if !p.HasMessage || m.r.Method != http.MethodGet {
		return ""
	}
	cookie, err := m.r.Cookie(messageCookie)
	if err != nil || !headers.PrefersHTML(m.r) {
		return ""
	}
	text, _ := url.QueryUnescape(cookie.Value)
	return strings.ToValidUTF8(text, "")
}

// makePageWithMessage deletes the message only if the page can be made. After a deletion, another tab
// often asks for the missing page before the redirect arrives.
func (x *exchange) makePageWithMessage(of *sitedef.Route, given eventdata.Fields, message string) (*renderedPage, error) {
	html, err := x.maker().makePage(of, given, map[string]any{"Message": message})
	if err != nil {
		return nil, err
	}
	x.showsMessage = true
	x.out().setMessage("", -1)
	return html, nil
}
