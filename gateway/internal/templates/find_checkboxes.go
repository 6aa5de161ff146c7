package templates

import (
	"html/template"
	"regexp"
	"slices"
	"strings"
	"text/template/parse"
)

// Checkboxes names the inputs for which a browser may send nothing, in the forms that a page posts to its own URL.
// Such a form inherits the page's query, which must not set a checkbox that the user has left unchecked.
type Checkboxes struct {
	Certain  []string // every form has them, so a missing field is an unchecked box
	Possible []string // at least one form may have them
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
func findCheckboxes(page *template.Template) Checkboxes {
	all := markup{page: page, withOptional: true}.ofTemplate(page.Name())
	found := Checkboxes{Possible: slices.Concat(checkboxesByForm(all)...)}
	forms := checkboxesByForm(markup{page: page}.ofTemplate(page.Name()))
	for _, name := range slices.Concat(forms...) {
		if !slices.ContainsFunc(forms, func(names []string) bool { return !slices.Contains(names, name) }) {
			found.Certain = append(found.Certain, name)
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
