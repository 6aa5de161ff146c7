package gateway

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/managers"
)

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
		case isOwnHeader(name) || slices.Contains(framing, name):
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
