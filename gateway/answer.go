package gateway

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
)

const challenge = "WWW-Authenticate"

// answer sends a response to the client: as a page, a redirect or plain data.
func (x *exchange) answer(rt *route, a *event.Recorded) error {
	reply, err := replyOf(a)
	if err != nil {
		return err
	}
	if rt.page != nil && prefersHTML(x.r) && reply.status < http.StatusMultipleChoices {
		x.setHeaders(reply)
		return x.show(rt, max(reply.status, http.StatusOK), map[string]any{"Answer": valueOf(a.DataContentType, a.Data)})
	}
	if rt.then != nil && reply.status == 0 && x.goOn(rt, fieldsOf(a.Data)) {
		reply.status = http.StatusSeeOther
	}
	if reply.status < http.StatusMultipleChoices {
		x.noteAnswered()
	}
	x.sendReply(reply)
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

func (x *exchange) setHeaders(reply reply) {
	h := x.w.Header()
	for name, values := range reply.header {
		switch name {
		case "Vary": // the gateway's own values must stay
			h[name] = append(h[name], values...)
			continue
		case "Location":
			h.Set(name, x.locate(values[0]))
		default:
			h.Set(name, values[0])
		}
		if len(h[exposeHeaders]) > 0 {
			h.Add(exposeHeaders, name)
		}
	}
	x.setCookies(reply.cookies)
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

// sendReply sends a handler's reply as it is.
func (x *exchange) sendReply(reply reply) {
	h := x.w.Header()
	h["Cache-Control"] = noStore
	if !reply.isEmpty {
		h["Content-Type"] = typeJSON
		if reply.contentType != "" && reply.contentType != contentJSON {
			h.Set("Content-Type", reply.contentType)
		}
	}
	x.setHeaders(reply)
	status := cmp.Or(reply.status, http.StatusOK)
	if status == http.StatusOK && reply.isEmpty {
		status = http.StatusNoContent
	}
	writeStatus(x.w, status)
	if status != http.StatusNoContent && status != http.StatusNotModified {
		_, _ = x.w.Write(reply.body) // fails only if the client has left
	}
}
