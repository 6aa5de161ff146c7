package gateway

import (
	"bytes"
	"errors"
	"fmt"
	"html/template"
	"io"
	"io/fs"
	"maps"
	"path"
	"strings"

	"github.com/edri-io/edri/gateway/live"
)

const contentHTML = "text/html; charset=utf-8"

var pageFunctions = template.FuncMap{
	// key is for forms: each copy of the page gets another one.
	"key": func() template.HTML {
		return template.HTML(`<input type="hidden" name="` + keyField + `" value="` + keyMark + `">`)
	},
	"method": methodInput,
	// edri is where the script of live blocks stands.
	"edri": func() template.HTML { return template.HTML(scriptMark) },
	// prefix is the path under which a proxy serves the site.
	"prefix": func() string { return prefixMark },

	"eq": equal, "ne": unequal, "lt": ordered(-1, -1), "le": ordered(-1, 0), "gt": ordered(1, 1), "ge": ordered(0, 1),
}

// loadPages parses the templates. Those whose names begin with _ are parts, which all pages may use.
func (l *loader) loadPages(functions []template.FuncMap) {
	l.site.pages = map[string]*page{}
	pages := map[string]string{}
	var common strings.Builder // the text of all parts
	parts := template.New("")
	for _, some := range functions {
		parts.Funcs(some)
	}
	err := l.walk(pageFolder, func(file string) {
		text, err := l.read(file)
		if err == nil {
			text, err = decodePage(file, text)
		}
		name := strings.TrimPrefix(file, pageFolder+"/")
		switch {
		case err != nil:
			l.faults.add(file, 0, "%v", err)
		case strings.HasPrefix(path.Base(name), "_"):
			common.Write(text)
			if _, err := parts.New(name).Parse(string(text)); err != nil {
				l.faults.addFrom(file, err.Error())
			}
		default:
			pages[name] = string(text)
		}
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.faults.add(pageFolder, 0, "%v", err)
	}
	for name, text := range pages {
		page, err := parsePage(parts, name, text, common.String())
		if err != nil {
			l.faults.addFrom(pageFolder+"/"+name, err.Error())
		}
		l.site.pages[name] = page
	}
}

// page is a template with the facts that its text gives.
type page struct {
	*template.Template
	blocks live.Blocks // that update themselves
	// personal: the page may show the user.
	personal bool
	// paged and hasMessage: the page may use .Paging, and .Message.
	paged, hasMessage bool

	checkboxes checkboxes
}

// parsePage returns a page that may use the templates of parts, whose text is common.
func parsePage(parts *template.Template, name, text, common string) (*page, error) {
	set, err := parts.Clone()
	if err != nil {
		return nil, err
	}
	uses := func(name string) bool { return strings.Contains(text, name) || strings.Contains(common, name) }
	made := &page{personal: uses("User"), paged: uses("Paging"), hasMessage: uses("Message")}
	if made.Template, err = set.New(name).Parse(text); err != nil {
		return nil, err
	}
	if made.blocks, err = live.FindBlocks(made.Template); err != nil {
		return nil, err
	}
	made.checkboxes = findCheckboxes(made.Template)
	// Whether all values stand where they can be escaped is known when the page begins to write.
	if err := made.Execute(nowhere{}, nil); errors.As(err, new(*template.Error)) {
		return nil, err
	}
	return made, nil
}

// nowhere ends a template as soon as it writes.
type nowhere struct{}

func (nowhere) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// pageOf returns a page by its name.
func (l *loader) pageOf(r reader, m member) *page {
	name := r.text(m)
	found, ok := l.site.pages[name]
	if !ok && name != "" {
		r.fault(m.line, "page: there is no %s/%s", pageFolder, name)
	}
	if found == nil {
		found = &page{} // its faults are noted
	}
	return found
}

// show sends a page. Its dot has what the route reads, and these:
//
//	.User     the user and the fields that the guard has given; empty: nobody is known
//	.Values   the fields of the request as texts
//	.Paging   for each list, the links to its other parts
//	.Message  what the route that has redirected here tells the user
//	.Answer   the data of the answer to the route's request
//	.Problem  why a form was refused; .Errors the reasons by the names of its fields
func (x *exchange) show(of *route, status int, more map[string]any) error {
	html, err := x.makePage(of, x.givenTo(of), more)
	if err == nil {
		x.sendPage(html, status)
	}
	return err
}

func (x *exchange) makePage(of *route, given fields, more map[string]any) (*rendered, error) {
	script, err := x.scriptFor(of)
	if err != nil {
		return nil, err
	}
	dot, err := x.dot(of, given)
	if err != nil {
		return nil, err
	}
	maps.Copy(dot, more)
	html, err := x.render(of.page, dot)
	if err != nil {
		return nil, err
	}
	return newRendered(bytes.Replace(html, []byte(scriptMark), []byte(script), 1)), nil
}

func (x *exchange) render(p *page, dot map[string]any) ([]byte, error) {
	var html bytes.Buffer
	if err := p.Execute(&html, dot); err != nil {
		return nil, fmt.Errorf("show page: %w", err)
	}
	return bytes.ReplaceAll(html.Bytes(), []byte(prefixMark), []byte(x.prefix)), nil
}

// givenTo returns the fields of the request as the page of a route takes them.
func (x *exchange) givenTo(of *route) fields {
	given := maps.Clone(x.fields)
	for _, name := range of.ownNames() {
		delete(given, name) // the client of another route may have set it
	}
	maps.Copy(given, of.own(x.r, x.user.allFields()))
	return given
}

// dot reads the data of a page.
func (x *exchange) dot(of *route, given fields) (map[string]any, error) {
	user := x.user
	if !of.page.personal {
		user = nil // others get the same page, and {{.}} would show it
	}
	dot, lists, err := x.readAll(of, given)
	if err != nil {
		return nil, err
	}
	dot["User"], dot["Values"], dot["Errors"] = user.view(), given.texts(), map[string]string{}
	if of.page.paged {
		dot["Paging"] = lists
	}
	return dot, nil
}
