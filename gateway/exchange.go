package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// exchange is a client's request and its answer. It belongs to one goroutine.
//
// Work that needs only a part of it has a type of its own:
//
//	incoming          the request and its user, without a way to answer
//	dataReader        reads the data under with
//	pageMaker         renders pages
//	responder         writes headers, cookies and replies, and knows neither the request nor the cluster
//	refusalWording    words the reasons for a refusal
//	storedRequests    finds the requests whose answers come late
//	connectionLog     reports why a socket or tunnel has ended
//	webhookReceiver   checks and stores a webhook
type exchange struct {
	incoming
	w      http.ResponseWriter
	route  *sitedef.Route // nil: not known yet, or there is none
	fields eventdata.Fields
	once   *client.Once    // nil: the client sent no idempotency key
	upload *receive.Upload // nil: the route takes no files, or offerFiles has them
	// showsMessage: the page has the message of a redirect.
	showsMessage bool
	// uncached: the guard must be asked, even if its answer is known.
	uncached bool
}

func (s *servedSite) newExchange(w http.ResponseWriter, r *http.Request) *exchange {
	return &exchange{servedSite: s, w: w, r: r, id: w.Header().Get(headers.RequestID), prefix: prefixOf(r)}
}

// end releases the context and the spool.
func (x *exchange) end() {
	x.upload.Close()
	x.stopTimer()
}

// fail answers with an error. It logs the details that clients must not see, except in development mode.
func (x *exchange) fail(err error) {
	p := problems.Of(err)
	if rt := x.routeOf(x.r); rt != nil && rt.Webhook != nil {
		x.webhooks().noteRefusal(rt, p.Status, err)
	} else if p.Status >= http.StatusInternalServerError && !errors.Is(x.r.Context().Err(), context.Canceled) { // else the client has left
		level := slog.LevelWarn
		if p.Status == http.StatusInternalServerError {
			level = slog.LevelError // a mistake of the site, a handler or edri
		}
		x.logger.Log(x.r.Context(), level, "request failed", "request", x.id, "route", x.r.Pattern, "status", p.Status, "error", err)
	}
	x.out().varyByAccept()
	if x.comesBack(p.Status) {
		return
	}
	if x.develops && p.Status >= http.StatusInternalServerError {
		p.Detail = err.Error()
		if headers.IsRead(x.r) {
			x.w.Header().Set("Refresh", "1") // until the developer has mended the site
		}
	}
	x.out().setProblemHeaders(err)
	if headers.PrefersHTML(x.r) {
		x.showProblem(p, err)
		return
	}
	p.Write(x.w, false)
}
