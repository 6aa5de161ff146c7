package client

import (
	"encoding/json"
	"fmt"
	"mime"
	"strings"

	"github.com/edri-io/edri/client/internal/nodes"
	"github.com/edri-io/edri/client/internal/rpcerr"
	"github.com/edri-io/edri/event"
)

// ErrClosed is wrapped by the error of a call on a closed client.
var ErrClosed = rpcerr.ErrClosed

// LastTry explains the error of a call whose context ended. It returns the last error from a
// server, or the reason why no server was reached. It returns nil if the call was still waiting for
// a server's answer, or if err is another kind of error.
func LastTry(err error) *event.Error { return nodes.LastTry(err) }

// problemType is the media type of an error response in the "problem details" format of RFC 9457.
const problemType = "application/problem+json"

// Problem is a response that says why a request was not done, as RFC 9457 describes it.
type Problem struct {
	// Type is a URI reference of the kind of problem; empty means about:blank.
	Type     string `json:"type,omitempty"`
	Title    string `json:"title,omitempty"`
	Status   int    `json:"status,omitempty"` // HTTP status; 0 means not given
	Detail   string `json:"detail,omitempty"`
	Instance string `json:"instance,omitempty"`
	// Response is the complete response event, including data that the other fields do not cover.
	Response event.Recorded `json:"-"`
}

// Error returns the problem's title, detail and status.
func (p *Problem) Error() string {
	var b strings.Builder
	b.WriteString("the request was answered with a problem")
	for _, s := range []string{p.Title, p.Detail} {
		if s != "" {
			b.WriteString(": " + s)
		}
	}
	if p.Status != 0 {
		fmt.Fprintf(&b, " (status %d)", p.Status)
	}
	return b.String()
}

// AsProblem returns a *Problem if the response is an error in the "problem details" format, and nil otherwise. It
// ignores JSON fields of the wrong type, as RFC 9457 requires.
func AsProblem(r *event.Recorded) error {
	mediaType, _, err := mime.ParseMediaType(r.DataContentType)
	if err != nil || mediaType != problemType {
		return nil
	}
	p := &Problem{Response: *r}
	var members map[string]json.RawMessage
	if json.Unmarshal(r.Data, &members) != nil {
		p.Detail = "the problem is not JSON"
		return p
	}
	for name, member := range map[string]any{
		"type": &p.Type, "title": &p.Title, "status": &p.Status, "detail": &p.Detail, "instance": &p.Instance,
	} {
		if raw, ok := members[name]; ok {
			_ = json.Unmarshal(raw, member) // a member of the wrong type stays empty
		}
	}
	return p
}
