package gateway

import (
	"cmp"
	"errors"
	"net/http"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/headers"
)

// responder writes the headers, cookies and replies of an answer.
type responder struct {
	w      http.ResponseWriter
	prefix string         // see prefixOf
	mux    *http.ServeMux // has the paths that the site serves
}

func (x *exchange) out() responder {
	return responder{x.w, x.prefix, x.mux}
}

// sendReply sends a handler's reply as it is.
func (o responder) sendReply(reply reply) {
	h := o.w.Header()
	h["Cache-Control"] = headers.NoStore
	if !reply.isEmpty {
		h["Content-Type"] = headers.TypeJSON
		if reply.contentType != "" && reply.contentType != headers.ContentJSON {
			h.Set("Content-Type", reply.contentType)
		}
	}
	o.setHeaders(reply)
	status := cmp.Or(reply.status, http.StatusOK)
	if status == http.StatusOK && reply.isEmpty {
		status = http.StatusNoContent
	}
	headers.WriteStatus(o.w, status)
	if status != http.StatusNoContent && status != http.StatusNotModified {
		_, _ = o.w.Write(reply.body) // fails only if the client has left
	}
}

func (o responder) setHeaders(reply reply) {
	h := o.w.Header()
	for name, values := range reply.header {
		switch name {
		case "Vary": // the gateway's own values must stay
			h[name] = append(h[name], values...)
			continue
		case "Location":
			h.Set(name, o.locate(values[0]))
		default:
			h.Set(name, values[0])
		}
		if len(h[headers.Expose]) > 0 {
			h.Add(headers.Expose, name)
		}
	}
	o.setCookies(reply.cookies)
}

// setProblemHeaders sets the headers and cookies that came with a handler's problem, if err is one.
func (o responder) setProblemHeaders(err error) {
	if answered, ok := errors.AsType[*client.Problem](err); ok {
		reply, _ := replyOf(&answered.Response) // the problem matters more than a mistake in its headers
		o.setHeaders(reply)
	}
}

func (o responder) setCookies(cookies []string) {
	for _, cookie := range cookies {
		o.w.Header().Add("Set-Cookie", cookie)
	}
}

// varyByAccept tells caches that the answer depends on the header Accept.
func (o responder) varyByAccept() {
	if h := o.w.Header(); !slices.Contains(h["Vary"], "Accept") {
		h["Vary"] = append(h["Vary"], "Accept")
	}
}
