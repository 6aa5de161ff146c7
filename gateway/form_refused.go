package gateway

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
	"github.com/edri-io/edri/gateway/internal/eventdata"
	"github.com/edri-io/edri/gateway/internal/headers"
	"github.com/edri-io/edri/gateway/internal/live"
	"github.com/edri-io/edri/gateway/internal/problems"
	"github.com/edri-io/edri/gateway/internal/reasons"
	"github.com/edri-io/edri/gateway/internal/sitedef"
	"github.com/edri-io/edri/gateway/internal/templates"
)

// showForm sends a browser the page of its form again, if err is a refusal of that form. Otherwise it
// returns err. Both arguments may be nil.
func (x *exchange) showForm(of *sitedef.Route, err error) error {
	if err == nil || of == nil || !headers.PrefersHTML(x.r) {
		return err
	}
	p := problems.Of(err)
	if p.Status != http.StatusUnprocessableEntity && (p.Status >= 500 || !errors.As(err, new(*client.Problem))) {
		return err
	}
	given := x.givenTo(of)
	script, failed := x.maker().scriptForRefused(of, given)
	if failed != nil {
		return failed
	}
	dot, failed := x.maker().dot(of, given)
	if failed != nil {
		if problems.Of(failed).Status < 500 {
			return err // the page needs the fields that are wrong
		}
		return failed
	}
	general, byField := x.wording().reasonsOf(p, err)
	if event.CodeOf(err) == event.CodeIDConflict { // after the back button; the new page has a new key
		general = []string{"This form was sent before, with other data. If you want both, send it again."}
	}
	html, failed := x.maker().renderRefused(of.Page, dot, general, byField)
	if failed != nil {
		return failed
	}
	if of.IsLive() {
		html = pinBlocks(html, of, dot, given)
	}
	x.out().setProblemHeaders(err)
	x.sendPage(newRendered(bytes.Replace(html, []byte(scriptMark), []byte(script), 1)), p.Status)
	return nil
}

// scriptForRefused is scriptFor for the page of a refused form. The browser has that page from the URL
// of the form's action. So the script gets the page's own URL, for its blocks and to load it again.
func (m pageMaker) scriptForRefused(of *sitedef.Route, given eventdata.Fields) (template.HTML, error) {
	if !of.IsLive() {
		return m.scriptFor(of)
	}
	hub, err := m.following()
	if err != nil {
		return "", err
	}
	at, err := hub.Now(m.context())
	url := withQuery(m.prefix+of.PathOf(given), of.QueryOf(given, false))
	tag := string(live.ScriptTag(m.prefix+scriptPath, url, at))
	return template.HTML(strings.Replace(tag, " data-last=", " data-refused data-last=", 1)) + m.tunnelScriptTag(), err
}

// pinBlocks ends the updates of the live blocks that show the form's input or its errors. An update would
// erase them.
func pinBlocks(html []byte, of *sitedef.Route, dot map[string]any, given eventdata.Fields) []byte {
	refused, _ := of.Page.Blocks.Render(dot) // the whole page has worked
	values, own := map[string]string{}, of.OwnNames()
	for name, f := range given {
		if f.Stray || slices.Contains(own, name) {
			values[name] = given.Text(name)
		}
	}
	dot["Values"], dot["Errors"], dot["Problem"] = values, map[string]string{}, nil
	fresh, _ := of.Page.Blocks.Render(dot)
	for name := range refused {
		if refused[name] != fresh[name] {
			attribute := regexp.MustCompile(fmt.Sprintf(`(?i:data-live)\s*=\s*("%[1]s"|'%[1]s'|%[1]s[\s>])`, regexp.QuoteMeta(name)))
			html = attribute.ReplaceAll(html, []byte("data-pinned=$1"))
		}
	}
	return html
}

// renderRefused renders a form's page so that the user sees every reason. The reasons of fields that
// the page does not show join .Problem. If the page does not show that either, it gets a paragraph.
//
// A page shows a reason if it looks different without it. So a page may also show a text of its own.
func (m pageMaker) renderRefused(p *templates.Page, dot map[string]any, general []string, wrong map[string]reasons.Reason) ([]byte, error) {
	render := func(problem string, texts map[string]string) ([]byte, error) {
		dot["Problem"], dot["Errors"] = problem, texts
		return m.render(p, dot)
	}
	try := func(texts map[string]string) []byte {
		html, _ := render("", texts) // only the page that is sent must work
		return html
	}
	noField := try(map[string]string{"": ""}) // not empty, for pages with {{if .Errors}}
	byField := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(wrong)) {
		byField[name] = wrong[name].Text
		if bytes.Equal(try(map[string]string{name: byField[name]}), noField) {
			general = append(general, wrong[name].WithName(name))
		}
	}
	problem := reasons.Join(general)
	html, err := render(problem, byField)
	if err == nil && problem != "" && bytes.Equal(html, try(byField)) {
		// The end is the one place that is surely outside of scripts and attributes. autofocus scrolls there.
		html = append(html, `<p role="alert" tabindex="-1" autofocus>`+template.HTMLEscapeString(problem)+"</p>\n"...)
	}
	return html, err
}

// refusalWording words the reasons for a refusal, with the site's own texts if it has any.
type refusalWording struct {
	fields eventdata.Fields
	route  *sitedef.Route // may be nil
	site   *sitedef.Site
}

func (x *exchange) wording() refusalWording { return refusalWording{x.fields, x.route, x.site} }

// reasonFor words the gateway's reason for a visitor.
func (w refusalWording) reasonFor(field, given string) reasons.Reason {
	if texts := w.fields[field].Texts; len(texts) == 1 && strings.TrimSpace(texts[0]) == "" && given != "is unknown" {
		given = reasons.Empty
	}
	var ofRoute reasons.Custom
	if w.route != nil {
		ofRoute = w.route.Reasons
	}
	return reasons.Reword(field, given, ofRoute, w.site.Reasons)
}

// reasonsOf returns the reasons for refusing the whole form, and the first reason for each field. A
// handler's reasons stay as they are.
func (w refusalWording) reasonsOf(p problems.Problem, err error) (general []string, byField map[string]reasons.Reason) {
	answered := errors.As(err, new(*client.Problem))
	switch {
	case len(p.Errors) == 0:
		general = []string{cmp.Or(p.Detail, p.Title)}
	case p.Detail != "" && answered:
		general = []string{p.Detail}
	}
	byField = map[string]reasons.Reason{}
	for _, wrong := range p.Errors {
		name, why := eventdata.FieldAt(wrong.Pointer), reasons.Reason{Text: cmp.Or(wrong.Detail, p.Title)}
		if !answered {
			why = w.reasonFor(name, why.Text)
		}
		if name == "" {
			general = append(general, why.Text)
		} else if _, known := byField[name]; !known {
			byField[name] = why
		}
	}
	return general, byField
}
