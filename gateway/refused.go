package gateway

import (
	"bytes"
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
	"github.com/edri-io/edri/gateway/live"
)

// showForm sends a browser the page of its form again, if err is a refusal of that form. Otherwise it
// returns err. Both arguments may be nil.
func (x *exchange) showForm(of *route, err error) error {
	if err == nil || of == nil || !prefersHTML(x.r) {
		return err
	}
	p := problemOf(err)
	if p.Status != http.StatusUnprocessableEntity && (p.Status >= 500 || !errors.As(err, new(*client.Problem))) {
		return err
	}
	given := x.givenTo(of)
	script, failed := x.scriptForRefused(of, given)
	if failed != nil {
		return failed
	}
	dot, failed := x.dot(of, given)
	if failed != nil {
		if problemOf(failed).Status < 500 {
			return err // the page needs the fields that are wrong
		}
		return failed
	}
	general, byField := x.reasonsOf(p, err)
	if event.CodeOf(err) == event.CodeIDConflict { // after the back button; the new page has a new key
		general = []string{"This form was sent before, with other data. If you want both, send it again."}
	}
	html, failed := x.renderRefused(of.page, dot, general, byField)
	if failed != nil {
		return failed
	}
	if of.isLive() {
		html = pinBlocks(html, of, dot, given)
	}
	x.setProblemHeaders(err)
	x.sendPage(newRendered(bytes.Replace(html, []byte(scriptMark), []byte(script), 1)), p.Status)
	return nil
}

// scriptForRefused is scriptFor for the page of a refused form. The browser has that page from the URL
// of the form's action. So the script gets the page's own URL, for its blocks and to load it again.
func (x *exchange) scriptForRefused(of *route, given fields) (template.HTML, error) {
	if !of.isLive() {
		return x.scriptFor(of)
	}
	hub, err := x.following()
	if err != nil {
		return "", err
	}
	at, err := hub.Now(x.context())
	url := withQuery(x.prefix+of.pathOf(given), of.queryOf(given, false))
	tag := string(live.ScriptTag(x.prefix+scriptPath, url, at))
	return template.HTML(strings.Replace(tag, " data-last=", " data-refused data-last=", 1)) + x.tunnelScriptTag(), err
}

// pinBlocks ends the updates of the live blocks that show the form's input or its errors. An update would
// erase them.
func pinBlocks(html []byte, of *route, dot map[string]any, given fields) []byte {
	refused, _ := of.page.blocks.Render(dot) // the whole page has worked
	values, own := map[string]string{}, of.ownNames()
	for name, f := range given {
		if f.stray || slices.Contains(own, name) {
			values[name] = given.text(name)
		}
	}
	dot["Values"], dot["Errors"], dot["Problem"] = values, map[string]string{}, nil
	fresh, _ := of.page.blocks.Render(dot)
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
func (x *exchange) renderRefused(p *page, dot map[string]any, general []string, wrong map[string]reason) ([]byte, error) {
	render := func(problem string, texts map[string]string) ([]byte, error) {
		dot["Problem"], dot["Errors"] = problem, texts
		return x.render(p, dot)
	}
	try := func(texts map[string]string) []byte {
		html, _ := render("", texts) // only the page that is sent must work
		return html
	}
	noField := try(map[string]string{"": ""}) // not empty, for pages with {{if .Errors}}
	byField := map[string]string{}
	for _, name := range slices.Sorted(maps.Keys(wrong)) {
		byField[name] = wrong[name].text
		if bytes.Equal(try(map[string]string{name: byField[name]}), noField) {
			general = append(general, wrong[name].withName(name))
		}
	}
	problem := joinReasons(general)
	html, err := render(problem, byField)
	if err == nil && problem != "" && bytes.Equal(html, try(byField)) {
		// The end is the one place that is surely outside of scripts and attributes. autofocus scrolls there.
		html = append(html, `<p role="alert" tabindex="-1" autofocus>`+template.HTMLEscapeString(problem)+"</p>\n"...)
	}
	return html, err
}
