package gateway

import (
	"bytes"
	"errors"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/edri-io/edri/client"
)

// otherErrors is the status of the error page for all statuses that have no page of their own.
const otherErrors = 0

// parseErrorPages reads pages by their statuses, such as {404: missing.html, default: error.html}.
func (l *loader) parseErrorPages(r reader, of member) {
	l.site.errorPages = map[int]*page{}
	for _, m := range r.members(of.value) {
		status, _ := strconv.Atoi(m.name)
		if m.name != "default" && (status < 400 || status > 599) {
			r.fault(m.line, "error_pages: %s must be a status from 400 to 599, or default", m.name)
		}
		l.site.errorPages[status] = l.pageOf(r, m)
	}
}

// showProblem sends a browser the page of a problem: the site's own page, or else a plain one.
func (x *exchange) showProblem(p problem, err error) {
	p.Detail = x.detailFor(p, err)
	own := x.site.errorPages[p.Status]
	if own == nil {
		own = x.site.errorPages[otherErrors]
	}
	if own == nil || x.develops && p.Status == http.StatusInternalServerError { // the site's page may hide the details
		p.write(x.w, true)
		return
	}
	if x.site.accounts != nil && x.user == nil && (p.Status == http.StatusNotFound || p.Status == http.StatusMethodNotAllowed) {
		_ = x.identify() // no route has done so. The page also works without the user.
		defer x.end()
	}
	html, failed := x.render(own, map[string]any{
		"Status": p.Status, "Title": p.Title, "Problem": p.Detail, "RequestID": x.id,
		"User": x.user.view(), "Values": map[string]string{}, "Errors": map[string]string{},
	})
	if failed != nil {
		x.logger.Error("the error page has failed", "request", x.id, "status", p.Status, "error", failed)
		p.write(x.w, true)
		return
	}
	p.setHeaders(x.w.Header())
	x.w.Header()["Content-Type"] = typeHTML
	writeStatus(x.w, p.Status)
	html = bytes.ReplaceAll(html, []byte(scriptMark), nil)
	_, _ = x.w.Write(newRendered(html).withKeys()) // fails only if the client has left
}

// detailFor words a problem for a visitor, who knows neither JSON pointers nor the names under with.
func (x *exchange) detailFor(p problem, err error) string {
	switch {
	case len(p.Errors) > 0:
		general, byField := x.reasonsOf(p, err)
		for _, name := range slices.Sorted(maps.Keys(byField)) {
			general = append(general, byField[name].withName(name))
		}
		return joinReasons(general)
	case p.Status == http.StatusNotFound && !errors.As(err, new(*client.Problem)):
		return "there is nothing at this path"
	}
	return p.Detail
}

// joinReasons puts semicolons between reasons, except after whole sentences.
func joinReasons(reasons []string) string {
	var b strings.Builder
	for i, text := range reasons {
		if i > 0 && strings.TrimRight(reasons[i-1], ".!?") == reasons[i-1] {
			b.WriteByte(';')
		}
		b.WriteString(" " + text)
	}
	return strings.TrimPrefix(b.String(), " ")
}
