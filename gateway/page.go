package gateway

import (
	"bytes"
	"crypto/rand"
	"fmt"
	"html/template"
	"maps"
	"strconv"

	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/static"
	"github.com/edri-io/edri/gateway/internal/templates"
)

var pageFunctions = template.FuncMap{
	// key is for forms: each copy of the page gets another one.
	"key": func() template.HTML {
		return template.HTML(`<input type="hidden" name="` + headers.IdempotencyKey + `" value="` + keyMark + `">`)
	},
	"method": methodInput,
	// edri is where the script of live blocks stands.
	"edri": func() template.HTML { return template.HTML(scriptMark) },
	// prefix is the path under which a proxy serves the site.
	"prefix": func() string { return prefixMark },

	"eq": equal, "ne": unequal, "lt": ordered(-1, -1), "le": ordered(-1, 0), "gt": ordered(1, 1), "ge": ordered(0, 1),
}

// show sends a page. Its dot has what the route reads, and these:
//
//	.User     the user and the fields that the guard has given; empty: nobody is known
//	.Values   the fields of the request as texts
//	.Paging   for each list, the links to its other parts
//	.Message  what the route that has redirected here tells the user
//	.Answer   the data of the answer to the route's request
//	.Problem  why a form was refused; .Errors the reasons by the names of its fields
func (x *exchange) show(of *sitedef.Route, status int, more map[string]any) error {
	html, err := x.maker().makePage(of, x.givenTo(of), more)
	if err == nil {
		x.sendPage(html, status)
	}
	return err
}

// pageMaker renders a site's pages for one request. It sends nothing, and sees only the fields that it is given.
type pageMaker struct{ *incoming }

func (in *incoming) maker() pageMaker { return pageMaker{in} }

func (m pageMaker) makePage(of *sitedef.Route, given eventdata.Fields, more map[string]any) (*renderedPage, error) {
	script, err := m.scriptFor(of)
	if err != nil {
		return nil, err
	}
	dot, err := m.dot(of, given)
	if err != nil {
		return nil, err
	}
	maps.Copy(dot, more)
	html, err := m.render(of.Page, dot)
	if err != nil {
		return nil, err
	}
	return newRendered(bytes.Replace(html, []byte(scriptMark), []byte(script), 1)), nil
}

func (m pageMaker) render(p *templates.Page, dot map[string]any) ([]byte, error) {
	var html bytes.Buffer
	if err := p.Execute(&html, dot); err != nil {
		return nil, fmt.Errorf("show page: %w", err)
	}
	return bytes.ReplaceAll(html.Bytes(), []byte(prefixMark), []byte(m.prefix)), nil
}

// givenTo returns the fields of the request as the page of a route takes them.
func (x *exchange) givenTo(of *sitedef.Route) eventdata.Fields {
	given := maps.Clone(x.fields)
	for _, name := range of.OwnNames() {
		delete(given, name) // the client of another route may have set it
	}
	maps.Copy(given, of.OwnFields(x.r, x.user.allFields()))
	return given
}

// dot reads the data of a page.
func (m pageMaker) dot(of *sitedef.Route, given eventdata.Fields) (map[string]any, error) {
	user := m.user
	if !of.Page.Personal {
		user = nil // others get the same page, and {{.}} would show it
	}
	dot, lists, err := m.data().readAll(of, given)
	if err != nil {
		return nil, err
	}
	dot["User"], dot["Values"], dot["Errors"] = user.view(), given.Texts(), map[string]string{}
	if of.Page.Paged {
		dot["Paging"] = lists
	}
	return dot, nil
}

// renderedPage is a page that is ready to send, except for the idempotency keys of its forms.
type renderedPage struct {
	parts [][]byte // a new key goes between each two
	size  int      // of all parts
	// compressed is the whole page in gzip. Only cached pages without keys have it.
	compressed []byte
}

func newRendered(html []byte) *renderedPage {
	parts := bytes.Split(html, []byte(keyMark))
	return &renderedPage{parts: parts, size: len(html) - (len(parts)-1)*len(keyMark)}
}

// precompress prepares a page that many clients will get. Call it before sharing the page.
func (p *renderedPage) precompress() {
	if len(p.parts) == 1 {
		p.compressed = static.Compress(p.parts[0])
	}
}

// withKeys returns a copy of the page whose forms have new keys, or the page itself if it has no forms.
func (p *renderedPage) withKeys() []byte {
	if len(p.parts) == 1 {
		return p.parts[0]
	}
	body := append(make([]byte, 0, p.size+len(p.parts)*len(keyMark)), p.parts[0]...)
	for _, part := range p.parts[1:] {
		body = append(append(body, rand.Text()...), part...)
	}
	return body
}

func (x *exchange) sendPage(p *renderedPage, status int) {
	h, body := x.w.Header(), p.withKeys()
	if p.compressed != nil && headers.TakesGzip(x.r) {
		h["Content-Encoding"], body = headers.Gzipped, p.compressed
	}
	h["Content-Type"] = headers.TypeHTML
	h["Cache-Control"] = headers.PrivateNoCache
	if x.showsMessage || x.hasLogin() {
		h["Cache-Control"] = headers.NoStore // else the back button shows the message again, or the page after a logout
	}
	h["Content-Length"] = []string{strconv.Itoa(len(body))}
	headers.WriteStatus(x.w, status)
	_, _ = x.w.Write(body) // fails only if the client has left
}
