package effect

import (
	"encoding/json"

	"github.com/edri-io/edri/event"
)

// Respond answers the request with data as in Emit. The response's type is that of the request with
// ".response" after it. If the handled event is not a request, it goes to the dead letters, and no
// effect is committed.
func (e *Effects) Respond(data any) {
	e.setResponse(e.newEvent("", data))
}

// RespondProblem answers the request with a problem of RFC 9457 instead of the requested data.
func (e *Effects) RespondProblem(status int, title, detail string) {
	made := e.newEvent("", struct {
		Status int    `json:"status"`
		Title  string `json:"title"`
		Detail string `json:"detail,omitempty"`
	}{status, title, detail})
	made.DataContentType = ContentProblem
	e.setResponse(made)
}

// ReplyAttribute is the attribute of a response that has its Reply, as JSON.
const ReplyAttribute = "edrihttp"

// Reply has the HTTP status, headers and cookies that a gateway sends with a response. Other
// callers ignore it.
type Reply struct {
	// Status is the HTTP status; 0: 200.
	Status  int               `json:"status,omitempty"`
	Headers map[string]string `json:"headers,omitempty"`
	// Cookies are values of the header Set-Cookie, as http.Cookie.String writes them.
	Cookies []string `json:"cookies,omitempty"`
}

// RespondHTTP is Respond for a request that may come from a gateway.
func (e *Effects) RespondHTTP(data any, r Reply) {
	made := e.newEvent("", data)
	AddReply(&made, &r)
	e.setResponse(made)
}

// AddReply adds r to a response.
func AddReply(response *event.Event, r *Reply) {
	encoded, _ := json.Marshal(r) // texts and a number
	if response.Extensions == nil {
		response.Extensions = map[string]event.Value{}
	}
	response.Extensions[ReplyAttribute] = event.String(string(encoded))
}

func (e *Effects) setResponse(response event.Event) {
	effectsMu.Lock()
	defer effectsMu.Unlock()
	e.Response = &response
}
