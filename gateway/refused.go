package gateway

import (
	"bytes"
	"cmp"
	"errors"
	"html/template"
	"maps"
	"net/http"
	"slices"
	"strings"

	"github.com/edri-io/edri/client"
	"github.com/edri-io/edri/event"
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
	dot, failed := x.dot(of, x.givenTo(of))
	if failed != nil {
		if problemOf(failed).Status < 500 {
			return err // the page needs the fields that are wrong
		}
		return failed
	}
	general, byField := reasonsOf(p, err)
	html, failed := x.renderRefused(of.page, dot, general, byField)
	if failed != nil {
		return failed
	}
	x.setProblemHeaders(err)
	newRendered(bytes.Replace(html, []byte(scriptMark), nil, 1)).send(x.w, x.r, p.Status)
	return nil
}

// reasonsOf returns the reasons for refusing the whole form, and the first reason for each field.
func reasonsOf(p problem, err error) (general []string, byField map[string]string) {
	switch {
	case event.CodeOf(err) == event.CodeIDConflict: // after the back button; the new page has a new key
		general = []string{"This form was sent before, with other data. If you want both, send it again."}
	case len(p.Errors) == 0:
		general = []string{cmp.Or(p.Detail, p.Title)}
	case p.Detail != "" && errors.As(err, new(*client.Problem)):
		general = []string{p.Detail}
	}
	byField = map[string]string{}
	for _, wrong := range p.Errors {
		reason := cmp.Or(wrong.Detail, p.Title)
		if name := fieldAt(wrong.Pointer); name == "" {
			general = append(general, reason)
		} else if byField[name] == "" {
			byField[name] = reason
		}
	}
	return general, byField
}

// renderRefused renders a form's page so that the user sees every reason. The reasons of fields that
// the page does not show join .Problem. If the page does not show that either, it gets a paragraph.
//
// A page shows a reason if it looks different without it. So a page may also show a text of its own.
func (x *exchange) renderRefused(p *page, dot map[string]any, general []string, byField map[string]string) ([]byte, error) {
	render := func(problem string, reasons map[string]string) ([]byte, error) {
		dot["Problem"], dot["Errors"] = problem, reasons
		return x.render(p, dot)
	}
	try := func(reasons map[string]string) []byte {
		html, _ := render("", reasons) // only the page that is sent must work
		return html
	}
	noField := try(map[string]string{"": ""}) // not empty, for pages with {{if .Errors}}
	for _, name := range slices.Sorted(maps.Keys(byField)) {
		if bytes.Equal(try(map[string]string{name: byField[name]}), noField) {
			general = append(general, name+" "+byField[name])
		}
	}
	problem := strings.Join(general, "; ")
	html, err := render(problem, byField)
	if err == nil && problem != "" && bytes.Equal(html, try(byField)) {
		// The end is the one place that is surely outside of scripts and attributes. autofocus scrolls there.
		html = append(html, `<p role="alert" tabindex="-1" autofocus>`+template.HTMLEscapeString(problem)+"</p>\n"...)
	}
	return html, err
}
