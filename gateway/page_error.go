package gateway

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
	"slices"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/reasons"
	"github.com/edri-io/edri/gateway/internal/sitedef"
)

// showProblem sends a browser the page of a problem: the site's own page, or else a plain one.
func (x *exchange) showProblem(p problems.Problem, err error) {
	p.Detail = x.wording().detailFor(p, err)
	own := x.site.ErrorPages[p.Status]
	if own == nil {
		own = x.site.ErrorPages[sitedef.OtherErrors]
	}
	if own == nil || x.develops && p.Status == http.StatusInternalServerError { // the site's page may hide the details
		p.Write(x.w, true)
		return
	}
	if x.site.Accounts != nil && x.user == nil && (p.Status == http.StatusNotFound || p.Status == http.StatusMethodNotAllowed) {
		_ = x.identify() // no route has done so. The page also works without the user.
		defer x.end()
	}
	html, failed := x.maker().render(own, map[string]any{
		"Status": p.Status, "Title": p.Title, "Problem": p.Detail, "RequestID": x.id,
		"User": x.user.view(), "Values": map[string]string{}, "Errors": map[string]string{},
	})
	if failed != nil {
		x.logger.Error("the error page has failed", "request", x.id, "status", p.Status, "error", failed)
		p.Write(x.w, true)
		return
	}
	p.SetHeaders(x.w.Header())
	x.w.Header()["Content-Type"] = headers.TypeHTML
	headers.WriteStatus(x.w, p.Status)
	html = bytes.ReplaceAll(html, []byte(scriptMark), nil)
	_, _ = x.w.Write(newRendered(html).withKeys()) // fails only if the client has left
}

// detailFor words a problem for a visitor, who knows neither JSON pointers nor the names under with.
func (w refusalWording) detailFor(p problems.Problem, err error) string {
	switch {
	case len(p.Errors) > 0:
		general, byField := w.reasonsOf(p, err)
		for _, name := range slices.Sorted(maps.Keys(byField)) {
			general = append(general, byField[name].WithName(name))
		}
		return reasons.Join(general)
	case p.Status == http.StatusNotFound && !errors.As(err, new(*client.Problem)):
		return "there is nothing at this path"
	}
	return p.Detail
}
