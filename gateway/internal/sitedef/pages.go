package sitedef

import (
	"bytes"
	"errors"
	"html/template"
	"io/fs"
	"net/http"
	"path"
	"strconv"
	"strings"

	"go.yaml.in/yaml/v4"

	"github.com/edri-io/edri/gateway/internal/reasons"
	"github.com/edri-io/edri/gateway/internal/templates"
	"github.com/edri-io/edri/internal/base/textfile"
)

// loadPages parses the templates. Those whose names begin with _ are parts, which all pages may use.
func (l *loader) loadPages(functions []template.FuncMap) {
	l.site.pages = map[string]*templates.Page{}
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
				l.faults.AddFrom(file, err.Error())
			}
		default:
			pages[name] = string(text)
		}
	})
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		l.faults.add(pageFolder, 0, "%v", err)
	}
	for name, text := range pages {
		page, err := templates.Parse(parts, name, text, common.String())
		if err != nil {
			l.faults.AddFrom(pageFolder+"/"+name, err.Error())
		}
		l.site.pages[name] = page
	}
}

// pageOf returns a page by its name.
func (l *loader) pageOf(r reader, m member) *templates.Page {
	name := r.text(m)
	found, ok := l.site.pages[name]
	if !ok && name != "" {
		r.fault(m.line, "page: there is no %s/%s", pageFolder, name)
	}
	if found == nil {
		found = &templates.Page{} // its faults are noted
	}
	return found
}

// checkboxesAt returns the checkboxes of the page that the site shows at the path of a route.
func (s *Site) checkboxesAt(path string) templates.Checkboxes {
	for _, rt := range s.Routes {
		if rt.Method == http.MethodGet && rt.Path == path && rt.Page != nil {
			return rt.Page.Checkboxes
		}
	}
	return templates.Checkboxes{}
}

// OtherErrors is the status of the error page for all statuses that have no page of their own.
const OtherErrors = 0

// parseErrorPages reads pages by their statuses, such as {404: missing.html, default: error.html}.
func (l *loader) parseErrorPages(r reader, of member) {
	l.site.ErrorPages = map[int]*templates.Page{}
	for _, m := range r.members(of.value) {
		status, _ := strconv.Atoi(m.name)
		if m.name != "default" && (status < 400 || status > 599) {
			r.fault(m.line, "error_pages: %s must be a status from 400 to 599, or default", m.name)
		}
		l.site.ErrorPages[status] = l.pageOf(r, m)
	}
}

// parseReasons reads texts such as {title: "Give a title.", code: {pattern: "Use four digits."}}.
func parseReasons(r reader, of member) reasons.Custom {
	names := reasons.RuleNames()
	own := reasons.Custom{}
	for _, field := range r.members(of.value) {
		if field.value.Kind != yaml.MappingNode {
			own[[2]string{field.name, reasons.AnyRule}] = r.text(field)
			continue
		}
		for _, m := range r.members(field.value, names...) {
			own[[2]string{field.name, m.name}] = r.text(m)
		}
	}
	return own
}

// decodePage returns a template in UTF-8. It lets a binary file pass, such as Thumbs.db, which no route shows.
func decodePage(name string, file []byte) ([]byte, error) {
	if text, err := textfile.Decode(file); err == nil || path.Ext(name) == ".html" || !bytes.Contains(file, []byte{0}) {
		return text, err
	}
	return file, nil
}
