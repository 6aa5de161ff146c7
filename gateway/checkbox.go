package gateway

import (
	"html/template"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"text/template/parse"

	"github.com/edri-io/edri/internal/base/warnings"
)

// checkboxes names the inputs for which a browser may send nothing, in the forms that a page posts to its own URL.
// Such a form inherits the page's query, which must not set a checkbox that the user has left unchecked.
type checkboxes struct {
	certain  []string // every form has them, so a missing field is an unchecked box
	possible []string // at least one form may have them
}

var (
	formElement   = regexp.MustCompile(`(?is)(<form\s[^>]*>).*?</form`)
	formTag       = regexp.MustCompile(`(?i)</?form[\s>]`)
	postAttribute = regexp.MustCompile(`(?i)\s(method=["']?post|hx-post)`)
	// plainAction matches an action that leads to a URL without a query.
	plainAction   = regexp.MustCompile(`(?i)\s(action|hx-post)=["']?[^"'\s>?#][^"'\s>?]*["'\s>]`)
	checkboxTag   = regexp.MustCompile(`(?i)<input\b[^>]*\stype=["']?checkbox[^>]*|<select\b[^>]*\smultiple[^>]*`)
	nameAttribute = regexp.MustCompile(`(?i)\sname=["']?([^"'\s]+)`)
)

// findCheckboxes reads the text of a page that has not been executed yet.
func findCheckboxes(page *template.Template) checkboxes {
	all := markup{page: page, withOptional: true}.ofTemplate(page.Name())
	found := checkboxes{possible: slices.Concat(checkboxesByForm(all)...)}
	forms := checkboxesByForm(markup{page: page}.ofTemplate(page.Name()))
	for _, name := range slices.Concat(forms...) {
		if !slices.ContainsFunc(forms, func(names []string) bool { return !slices.Contains(names, name) }) {
			found.certain = append(found.certain, name)
		}
	}
	return found
}

// checkboxesByForm returns the checkbox names of each form that may be posted with the page's query.
func checkboxesByForm(html string) [][]string {
	var forms [][]string
	for _, form := range formElement.FindAllStringSubmatch(html, -1) {
		if !postAttribute.MatchString(form[1]) || plainAction.MatchString(form[1]) {
			continue
		}
		var names []string
		for _, tag := range checkboxTag.FindAllString(form[0], -1) {
			if name := nameAttribute.FindStringSubmatch(tag); name != nil {
				names = append(names, name[1])
			}
		}
		forms = append(forms, names)
	}
	return forms
}

// markup joins the literal text of a page and of the templates that the page calls.
type markup struct {
	page         *template.Template
	withOptional bool     // include the parts of a form that depend on if or with
	callers      []string // ends the recursion of templates
}

func (m markup) ofTemplate(name string) string {
	t := m.page.Lookup(name)
	if t == nil || t.Tree == nil || slices.Contains(m.callers, name) {
		return ""
	}
	m.callers = append(m.callers, name)
	return m.ofList(t.Tree.Root)
}

func (m markup) ofList(list *parse.ListNode) string {
	if list == nil {
		return ""
	}
	var text strings.Builder
	for _, node := range list.Nodes {
		switch n := node.(type) {
		case *parse.TextNode:
			text.Write(n.Text)
		case *parse.TemplateNode:
			text.WriteString(m.ofTemplate(n.Name))
		case *parse.RangeNode:
			text.WriteString(m.ofList(n.List) + m.ofList(n.ElseList))
		case *parse.IfNode:
			text.WriteString(m.ofCondition(n.BranchNode))
		case *parse.WithNode:
			text.WriteString(m.ofCondition(n.BranchNode))
		default:
			text.WriteString("{{}}")
		}
	}
	return text.String()
}

func (m markup) ofCondition(n parse.BranchNode) string {
	if text := m.ofList(n.List) + m.ofList(n.ElseList); m.withOptional || formTag.MatchString(text) {
		return text
	}
	return ""
}

// checkboxesAt returns the checkboxes of the page that the site shows at the path of a route.
func (s *definition) checkboxesAt(path string) checkboxes {
	for _, rt := range s.routes {
		if rt.method == http.MethodGet && rt.path == path && rt.page != nil {
			return rt.page.checkboxes
		}
	}
	return checkboxes{}
}

// inheritsQuery reports whether a browser has posted a form to the URL of the form's page.
func inheritsQuery(r *http.Request) bool {
	return !isRead(r) && isForm(r) && strings.HasSuffix(r.Referer(), r.URL.RequestURI())
}

// warnOfCheckboxes logs the query parameters that the gateway accepts although they may set an unchecked box.
func (x *exchange) warnOfCheckboxes(rt *route) {
	for _, name := range rt.checkboxes.possible {
		if !slices.Contains(rt.checkboxes.certain, name) && inheritsQuery(x.r) && x.r.URL.Query().Has(name) {
			x.reporter.Once(rt.pattern(), name).Warn(warnings.QuerySetsCheckbox, "a query parameter of a page may set an unchecked checkbox: give the checkbox's form an action without a query",
				"route", rt.pattern(), "field", name)
		}
	}
}
