package gateway

import (
	"context"
	"errors"
	"log/slog"
	"net/http"

	"github.com/edri-io/edri/client"
)

// Values of headers that many answers share. Nobody may change their elements. They are assigned by
// the header's canonical name, which saves the allocation of Header.Set.
var (
	noSniff        = []string{"nosniff"}
	noStore        = []string{"no-store"}
	noCache        = []string{"no-cache"}
	privateNoCache = []string{"private, no-cache"}
	typeHTML       = []string{contentHTML}
	typeJSON       = []string{contentJSON}
	gzipped        = []string{"gzip"}
)

// exchange is a client's request and its answer. It belongs to one goroutine.
type exchange struct {
	*served
	w      http.ResponseWriter
	r      *http.Request
	id     string
	prefix string // see prefixOf
	user   *User  // nil: anonymous
	route  *route // nil: not known yet, or there is none
	fields fields
	once   *client.Once // nil: the client sent no idempotency key
	upload *upload      // nil: the route takes no files, or offerFiles has them
	// showsMessage: the page has the message of a redirect.
	showsMessage bool
	// uncached: the guard must be asked, even if its answer is known.
	uncached bool

	ctx    context.Context // see context
	cancel context.CancelFunc
}

func (s *served) newExchange(w http.ResponseWriter, r *http.Request) *exchange {
	return &exchange{served: s, w: w, r: r, id: w.Header().Get(requestID), prefix: prefixOf(r)}
}

// context returns the context for calls to the cluster. It ends answerTime after its first use, or
// when the client leaves. Answers from memory never call it, and so need no timer.
func (x *exchange) context() context.Context {
	if x.ctx == nil {
		x.ctx, x.cancel = context.WithTimeout(x.r.Context(), answerTime)
	}
	return x.ctx
}

// end releases the context and the spool.
func (x *exchange) end() {
	x.upload.close()
	if x.cancel != nil {
		x.cancel()
	}
}

// fail answers with an error. It logs the details that clients must not see, except in development mode.
func (x *exchange) fail(err error) {
	p := problemOf(err)
	if rt := x.routeOf(x.r); rt != nil && rt.webhook != nil {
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
		if isRead(x.r) {
			x.w.Header().Set("Refresh", "1") // until the developer has mended the site
		}
	}
	x.setProblemHeaders(err)
	if prefersHTML(x.r) {
		x.showProblem(p, err)
		return
	}
	p.write(x.w, false)
}
