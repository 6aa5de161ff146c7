package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/managers"
)

// answer sends a response to the client: as a page, a redirect or plain data.
func (x *exchange) answer(rt *sitedef.Route, a *event.Recorded) error {
	reply, err := replyOf(a)
	if err != nil {
		return err
	}
	if rt.Page != nil && headers.PrefersHTML(x.r) && reply.status < http.StatusMultipleChoices {
		x.out().setHeaders(reply)
		return x.show(rt, max(reply.status, http.StatusOK), map[string]any{"Answer": valueOf(a.DataContentType, a.Data)})
	}
	if rt.Then != nil && reply.status == 0 && x.goOn(rt, eventdata.FieldsOf(a.Data)) {
		reply.status = http.StatusSeeOther
	}
	if reply.status < http.StatusMultipleChoices {
		x.noteAnswered()
	}
	x.out().sendReply(reply)
	return nil
}

// goOn sets the Location of a redirect from the fields of the response and the request. If a field is
// missing it returns false. That is not an error for the client, because the request has taken effect.
func (x *exchange) goOn(rt *sitedef.Route, answer eventdata.Fields) bool {
	at, err := rt.Then.Fill(func(name string) (string, error) {
		from := answer
		if !answer.Has(name) {
			from = x.fields
		}
		text, err := from.Part(name)
		if _, query, _ := strings.Cut(rt.Then.Text, "?"); strings.Contains(query, "{"+name+"}") && from.Has(name) {
			text, err = from.Text(name), nil // any value is safe in the query
		}
		return strings.ReplaceAll(url.QueryEscape(text), "+", "%20"), err
	})
	if err != nil {
		x.logger.Error("no redirect: a field that then needs is missing or invalid", "request", x.id, "then", rt.Then.Text, "error", err)
		return false
	}
	x.w.Header().Set("Location", x.out().locate(at))
	x.leaveMessage(rt, answer)
	return true
}

// reply is a handler's response in the terms of HTTP. Routes, guards and with all read a response as a reply.
type reply struct {
	status  int         // 0: the handler has chosen none
	header  http.Header // only the headers that a handler may set, and no cookies
	cookies []string
	// contentType and body are the response's data as the client gets it.
	contentType string
	body        []byte
	isEmpty     bool // the response has no data, not even an empty string
}

// framing lists the headers that delimit an answer. Handlers cannot set them.
var framing = []string{"Connection", "Content-Length", "Transfer-Encoding", "Trailer", "Upgrade"}

// replyOf reads a response. If its status is invalid, it returns the rest of the reply with the error.
func replyOf(a *event.Recorded) (reply, error) {
	made := reply{contentType: a.DataContentType, body: a.Data, isEmpty: len(a.Data) == 0}
	attribute, ok := a.Extensions[managers.ReplyAttribute]
	if !ok {
		return made, nil
	}
	var wanted managers.Reply
	err := json.Unmarshal([]byte(attribute.String()), &wanted)
	made.takeHeaders(wanted)
	made.unquote()
	if err == nil && wanted.Status != 0 && (wanted.Status < http.StatusOK || wanted.Status > 599) {
		err = fmt.Errorf("status %d must be 200 to 599", wanted.Status)
	}
	if err != nil {
		return made, event.Errorf(event.CodeInternal, "the response's attribute %s is invalid: %v", managers.ReplyAttribute, err)
	}
	made.status = wanted.Status
	return made, nil
}

func (r *reply) takeHeaders(wanted managers.Reply) {
	r.header = http.Header{}
	for name, value := range wanted.Headers {
		switch name = http.CanonicalHeaderKey(name); {
		case headers.IsOwn(name) || slices.Contains(framing, name):
		case name == "Set-Cookie":
			r.cookies = append(r.cookies, value)
		default:
			r.header.Add(name, value)
		}
	}
	r.cookies = append(r.cookies, wanted.Cookies...)
}

// unquote turns a JSON string into its text, if the handler's Content-Type says that the body is not JSON.
// The SDKs encode every string as JSON, whatever the headers say.
func (r *reply) unquote() {
	if !event.IsJSONType(r.contentType) || event.IsJSONType(r.header.Get("Content-Type")) {
		return
	}
	var text *string
	if json.Unmarshal(r.body, &text) == nil && text != nil {
		r.body = []byte(*text)
	}
}

// problemWith returns a problem that has the status and the headers of a response, and none of its data.
func problemWith(status int, a event.Recorded) error {
	a.Data = nil
	return &client.Problem{Status: status, Response: a}
}
