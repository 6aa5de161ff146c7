package main

import (
	_ "embed"
	"go/ast"
	"go/build"
	"go/doc"
	"go/doc/comment"
	"go/format"
	"go/parser"
	"go/token"
	"html/template"
	"path"
	"path/filepath"
	"slices"
	"strings"
)

const module = "github.com/edri-io/edri"

//go:embed go_api.html
var goTemplate string

// goReference returns a page for each public package. It uses go/doc, as go doc and pkgsite do.
func goReference() (files, error) {
	positions := token.NewFileSet()
	var packages []*doc.Package
	for _, dir := range goAPI {
		p, err := readPackage(positions, dir)
		if err != nil {
			return nil, err
		}
		packages = append(packages, p)
	}
	pages, withPublicNames := files{}, publicNames(packages)
	for _, p := range packages {
		if err := resolveAliases(positions, p); err != nil {
			return nil, err
		}
		printer := p.Printer()
		printer.DocLinkURL = goLink
		page := template.Must(template.New("").Funcs(template.FuncMap{
			"page":     goPage,
			"packages": func() []*doc.Package { return packages },
			"comment":  func(text string) template.HTML { return template.HTML(printer.HTML(p.Parser().Parse(text))) },
			"source": func(node ast.Node) (string, error) {
				var source strings.Builder
				err := format.Node(&source, positions, node)
				return withPublicNames(source.String(), p), err
			},
		}).Parse(goTemplate))
		var html strings.Builder
		if err := page.Execute(&html, p); err != nil {
			return nil, err
		}
		pages[goPage(p.ImportPath)] = html.String()
	}
	return pages, nil
}

func readPackage(positions *token.FileSet, dir string) (*doc.Package, error) {
	linux := build.Default
	linux.GOOS = "linux" // so that the pages are the same on every machine
	found, err := linux.ImportDir(filepath.Join(root, dir), 0)
	if err != nil {
		return nil, err
	}
	var sources []*ast.File
	for _, name := range found.GoFiles {
		source, err := parser.ParseFile(positions, filepath.Join(found.Dir, name), nil, parser.ParseComments)
		if err != nil {
			return nil, err
		}
		sources = append(sources, source)
	}
	return doc.NewFromFiles(positions, sources, path.Join(module, dir))
}

func goPage(importPath string) string {
	if importPath == module {
		return "index.html"
	}
	return strings.ReplaceAll(strings.TrimPrefix(importPath, module+"/"), "/", ".") + ".html"
}

// goLink returns no address for a package without a page, so its name stays plain text.
func goLink(link *comment.DocLink) string {
	anchor := "#" + strings.TrimPrefix(link.Recv+"."+link.Name, ".")
	switch {
	case link.ImportPath == "":
		return anchor
	case slices.ContainsFunc(goAPI, func(dir string) bool { return path.Join(module, dir) == link.ImportPath }):
		return goPage(link.ImportPath) + anchor
	}
	return ""
}
