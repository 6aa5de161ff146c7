package gateway

import (
	"net/http"
	"strconv"
	"time"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

const (
	// cacheBytes limits the memory of cached pages.
	cacheBytes = 64 << 20
	// maxAge is how long a page is cached, in seconds. It covers changes without an event that the gateway may read.
	maxAge = 60

	// wroteCookie lets users read their own writes at every gateway. It comes with the answer to a write,
	// and so after the commit. While the browser has it, pages come from linearizable reads. When it expires,
	// the write is older than live.FreshTime, and no cache serves a page without it. Both are durations, so
	// clocks need not agree. A forged cookie only bypasses the cache.
	wroteCookie = "edri-wrote"
	wroteTime   = live.FreshTime + 3*time.Second // browsers may round to seconds
)

var setWroteCookie = (&http.Cookie{
	Name: wroteCookie, Value: "1", Path: "/", MaxAge: int(wroteTime.Seconds()), HttpOnly: true, SameSite: http.SameSiteLaxMode,
}).String()

// pageFor returns the page of a route, from the cache if its data has not changed.
func (x *exchange) pageFor(of *sitedef.Route, given eventdata.Fields) (*renderedPage, error) {
	if message := x.maker().waitingMessage(of.Page); message != "" {
		return x.makePageWithMessage(of, given, message)
	}
	if !of.IsCacheable() || !takesCached(x.r) {
		return x.maker().makePage(of, given, nil)
	}
	hub, err := x.following()
	if err != nil {
		return nil, err
	}
	name := strconv.FormatInt(time.Now().Unix()/maxAge, 10) + " " + x.maker().nameOf(of, given)
	if html, ok := x.pages.Get(x.r.Context(), name); ok {
		return html, nil
	}
	since, noPlace := hub.Now(x.context()) // before the page's data is read
	html, err := x.maker().makePage(of, given, nil)
	if err != nil || noPlace != nil {
		return html, err
	}
	if channels, err := channelsOf(of, given); err == nil {
		html.precompress()
		x.pages.Put(name, html, html.size+len(html.compressed), since, channels...)
	}
	return html, nil
}

// takesCached reports whether a client may get a cached page. Programs and scripts of other origins may
// not: they expect to read their own writes, but might not send wroteCookie.
func takesCached(r *http.Request) bool {
	_, noCookie := r.Cookie(wroteCookie)
	return headers.IsRead(r) && noCookie != nil && len(r.Header["Origin"]) == 0 && headers.PrefersHTML(r)
}

// noteWrite gives the client wroteCookie.
func (o responder) noteWrite() { o.w.Header().Add("Set-Cookie", setWroteCookie) }
