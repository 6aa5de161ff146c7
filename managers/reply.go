package managers

import (
	"encoding/json"

	"github.com/edri-io/edri/event"
)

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
	r.addTo(&made)
	e.setResponse(made)
}

func (r *Reply) addTo(response *event.Event) {
	encoded, _ := json.Marshal(r) // texts and a number
	if response.Extensions == nil {
		response.Extensions = map[string]event.Value{}
	}
	response.Extensions[ReplyAttribute] = event.String(string(encoded))
}
