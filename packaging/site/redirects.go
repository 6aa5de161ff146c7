package main

import (
	_ "embed"
	"fmt"
	"maps"
	"path"
	"regexp"
	"slices"
	"strings"
)

//go:embed moved.txt
var movedPages string

var (
	nextPage    = regexp.MustCompile(`\nNext: \[[^]]+\]\(([^)]+\.md)\)\n$`)
	fencedCode  = regexp.MustCompile("(?ms)^```.*?^```")
	headingLine = regexp.MustCompile(`(?m)^#+ (.*)$`)
	notInAnchor = regexp.MustCompile(`\]\([^)]*\)|[^\pL\pN _-]`)
)

// redirects has the new address for each old address. An address is the path of an HTML page, and may have an anchor.
type redirects map[string]string

// readRedirects reads a table in the format of moved.txt, and adds the anchors of the pages that it names.
func readRedirects(table string, pages files) (redirects, error) {
	derived, listed := redirects{}, redirects{}
	for line := range strings.Lines(table) {
		row := strings.Fields(line)
		if len(row) == 0 || strings.HasPrefix(line, "#") {
			continue
		}
		if len(row) != 2 {
			return nil, fmt.Errorf("moved.txt: the line %q needs an old and a new address", line)
		}
		from, to := path.Join("docs", row[0]), path.Join("docs", row[1])
		listed[htmlAddress(from)] = htmlAddress(to)
		if strings.Contains(from, "#") {
			continue
		}
		for anchor, page := range anchorsOfSeries(to, pages) {
			derived[htmlAddress(from)+anchor] = htmlAddress(page) + anchor
		}
	}
	maps.Copy(derived, listed)
	return derived, nil
}

// anchorsOfSeries returns the anchors of a page and of the pages that continue it, each with the first page that has it.
func anchorsOfSeries(page string, pages files) map[string]string {
	anchors := map[string]string{}
	seen := map[string]bool{}
	for !seen[page] {
		seen[page] = true
		for _, heading := range headingLine.FindAllStringSubmatch(fencedCode.ReplaceAllString(pages[page], ""), -1) {
			anchor := "#" + strings.ReplaceAll(notInAnchor.ReplaceAllString(strings.ToLower(heading[1]), ""), " ", "-")
			if anchors[anchor] == "" {
				anchors[anchor] = page
			}
		}
		if next := nextPage.FindStringSubmatch(pages[page]); next != nil {
			page = path.Join(path.Dir(page), next[1])
		}
	}
	return anchors
}

// settings returns the table of book.toml for the redirects. The targets are relative, so that they work from a folder.
func (r redirects) settings() string {
	var table strings.Builder
	table.WriteString("\n[output.html.redirect]\n")
	for _, from := range slices.Sorted(maps.Keys(r)) {
		fmt.Fprintf(&table, "%q = %q\n", "/"+from, pathToRoot(from)+r[from])
	}
	return table.String()
}

// broken lists the redirects to missing pages and anchors.
func (r redirects) broken(site files) (broken []string) {
	for _, from := range slices.Sorted(maps.Keys(r)) {
		page, anchor, _ := strings.Cut(r[from], "#")
		if !site.has(page, anchor) {
			broken = append(broken, "moved.txt: "+from+" to "+r[from])
		}
	}
	return broken
}

func htmlAddress(markdown string) string { return strings.Replace(markdown, ".md", ".html", 1) }

// pathToRoot returns the relative path from a page to the root of the site, such as "../../".
func pathToRoot(page string) string { return strings.Repeat("../", strings.Count(page, "/")) }
