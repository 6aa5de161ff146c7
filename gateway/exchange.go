package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/limits"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/receive"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// exchange is a client's request and its answer. It belongs to one goroutine.
type exchange struct {
	*served
	w      http.ResponseWriter
	r      *http.Request
	id     string
	prefix string         // see prefixOf
	user   *User          // nil: anonymous
	route  *sitedef.Route // nil: not known yet, or there is none
	fields eventdata.Fields
	once   *client.Once    // nil: the client sent no idempotency key
	upload *receive.Upload // nil: the route takes no files, or offerFiles has them
	// showsMessage: the page has the message of a redirect.
	showsMessage bool
	// uncached: the guard must be asked, even if its answer is known.
	uncached bool

	ctx    context.Context // see context
	cancel context.CancelFunc
}

func (s *served) newExchange(w http.ResponseWriter, r *http.Request) *exchange {
	return &exchange{served: s, w: w, r: r, id: w.Header().Get(headers.RequestID), prefix: prefixOf(r)}
}

// context returns the context for calls to the cluster. It ends limits.AnswerTime after its first use, or
// when the client leaves. Answers from memory never call it, and so need no timer.
func (x *exchange) context() context.Context {
	if x.ctx == nil {
		x.ctx, x.cancel = context.WithTimeout(x.r.Context(), limits.AnswerTime)
	}
	return x.ctx
}

// end releases the context and the spool.
func (x *exchange) end() {
	x.upload.Close()
	if x.cancel != nil {
		x.cancel()
	}
}

// fail answers with an error. It logs the details that clients must not see, except in development mode.
func (x *exchange) fail(err error) {
	p := problems.Of(err)
	if rt := x.routeOf(x.r); rt != nil && rt.Webhook != nil {
		x.noteRefusedWebhook(rt, p.Status, err)
	} else if p.Status >= http.StatusInternalServerError && !errors.Is(x.r.Context().Err(), context.Canceled) { // else the client has left
		level := slog.LevelWarn
		if p.Status == http.StatusInternalServerError {
			level = slog.LevelError // a mistake of the site, a handler or edri
		}
		x.logger.Log(x.r.Context(), level, "request failed", "request", x.id, "route", x.r.Pattern, "status", p.Status, "error", err)
	}
	x.varyByAccept()
	if x.comesBack(p.Status) {
		return
	}
	if x.develops && p.Status >= http.StatusInternalServerError {
		p.Detail = err.Error()
		if headers.IsRead(x.r) {
			x.w.Header().Set("Refresh", "1") // until the developer has mended the site
		}
	}
	x.setProblemHeaders(err)
	if headers.PrefersHTML(x.r) {
		x.showProblem(p, err)
		return
	}
	p.Write(x.w, false)
}

// varyByAccept tells caches that the answer depends on the header Accept.
func (x *exchange) varyByAccept() {
	if h := x.w.Header(); !slices.Contains(h["Vary"], "Accept") {
		h["Vary"] = append(h["Vary"], "Accept")
	}
}

// restartTimer gives the next calls to the cluster a full limits.AnswerTime.
func (x *exchange) restartTimer() {
	if x.cancel != nil {
		x.cancel()
	}
	x.ctx, x.cancel = nil, nil
}
