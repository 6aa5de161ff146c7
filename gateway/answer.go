package gateway

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

const challenge = "WWW-Authenticate"

// answer sends a response to the client: as a page, a redirect or plain data.
func (x *exchange) answer(rt *route, a *event.Recorded) error {
	reply, err := replyOf(a)
	if err != nil {
		return err
	}
	if rt.page != nil && prefersHTML(x.r) && reply.Status < http.StatusMultipleChoices {
		x.setHeaders(reply)
		return x.show(rt, max(reply.Status, http.StatusOK), map[string]any{"Answer": valueOf(a.DataContentType, a.Data)})
	}
	if rt.then != nil && reply.Status == 0 && x.goOn(rt, fieldsOf(a.Data)) {
		reply.Status = http.StatusSeeOther
	}
	if reply.Status < http.StatusMultipleChoices {
		x.noteAnswered()
	}
	x.reply(reply, a)
	return nil
}

// goOn sets the Location of a redirect from the fields of the response and the request. If a field is
// missing it returns false. That is not an error for the client, because the request has taken effect.
func (x *exchange) goOn(rt *route, answer fields) bool {
	at, err := rt.then.fill(func(name string) (string, error) {
		from := answer
		if !answer.has(name) {
			from = x.fields
		}
		text, err := from.part(name)
		if _, query, _ := strings.Cut(rt.then.text, "?"); strings.Contains(query, "{"+name+"}") && from.has(name) {
			text, err = from.text(name), nil // any value is safe in the query
		}
		return strings.ReplaceAll(url.QueryEscape(text), "+", "%20"), err
	})
	if err != nil {
		x.logger.Error("no redirect: a field that then needs is missing or invalid", "request", x.id, "then", rt.then.text, "error", err)
		return false
	}
	x.w.Header().Set("Location", x.locate(at))
	x.leaveMessage(rt, answer)
	return true
}

// replyOf returns how a handler wants a client to be answered.
func replyOf(a *event.Recorded) (managers.Reply, error) {
	v, ok := a.Extensions[managers.ReplyAttribute]
	if !ok {
		return managers.Reply{}, nil
	}
	var reply managers.Reply
	err := json.Unmarshal([]byte(v.String()), &reply)
	if err == nil && reply.Status != 0 && (reply.Status < http.StatusOK || reply.Status > 599) {
		err = fmt.Errorf("status %d must be 200 to 599", reply.Status)
	}
	if err != nil {
		return reply, event.Errorf(event.CodeInternal, "the response's attribute %s is invalid: %v", managers.ReplyAttribute, err)
	}
	return reply, nil
}

// framing lists the headers that delimit an answer. Handlers cannot set them.
var framing = []string{"Connection", "Content-Length", "Transfer-Encoding", "Trailer", "Upgrade"}

func (x *exchange) setHeaders(reply managers.Reply) {
	h := x.w.Header()
	for name, value := range reply.Headers {
		switch name = http.CanonicalHeaderKey(name); {
		case isOwnHeader(name) || slices.Contains(framing, name):
		case name == "Set-Cookie" || name == "Vary": // the gateway's own values must stay
			h.Add(name, value)
		default:
			if name == "Location" {
				value = x.locate(value)
			}
			h.Set(name, value)
			if len(h[exposeHeaders]) > 0 {
				h.Add(exposeHeaders, name)
			}
		}
	}
	for _, cookie := range reply.Cookies {
		h.Add("Set-Cookie", cookie)
	}
}

// setProblemHeaders sets the headers and cookies that came with a handler's problem, if err is one.
func (x *exchange) setProblemHeaders(err error) {
	if answered, ok := errors.AsType[*client.Problem](err); ok {
		reply, _ := replyOf(&answered.Response) // the problem matters more than a mistake in its headers
		x.setHeaders(reply)
	}
}

// writeStatus begins an answer. A 401 must have a challenge (RFC 9110, 15.5.2). Unless a handler has
// chosen one it is Bearer, for which browsers open no dialog.
func writeStatus(w http.ResponseWriter, status int) {
	if h := w.Header(); status == http.StatusUnauthorized && h.Get(challenge) == "" {
		h.Set(challenge, `Bearer realm="site"`)
	}
	w.WriteHeader(status)
}

// reply sends the data of an answer.
func (x *exchange) reply(reply managers.Reply, a *event.Recorded) {
	h := x.w.Header()
	h["Cache-Control"] = noStore
	if len(a.Data) > 0 {
		h["Content-Type"] = typeJSON
		if a.DataContentType != "" && a.DataContentType != contentJSON {
			h.Set("Content-Type", a.DataContentType)
		}
	}
	x.setHeaders(reply)
	status := cmp.Or(reply.Status, http.StatusOK)
	if status == http.StatusOK && len(a.Data) == 0 {
		status = http.StatusNoContent
	}
	writeStatus(x.w, status)
	if status != http.StatusNoContent && status != http.StatusNotModified {
		_, _ = x.w.Write(a.Data) // fails only if the client has left
	}
}
