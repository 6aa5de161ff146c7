package main

import (
	"path"
	"regexp"
	"slices"
	"strings"
)

var reference = regexp.MustCompile(`<(a|img|link|script)\b[^>]* (?:href|src)="([^"]*)"`)

// brokenLinks lists the links to missing files and anchors, and all that a page would load from a network.
func brokenLinks(site files) (broken []string) {
	for name, page := range site {
		if path.Ext(name) != ".html" {
			continue
		}
		for _, match := range reference.FindAllStringSubmatch(page, -1) {
			element, address := match[1], match[2]
			if element == "a" && strings.Contains(address, "://") {
				continue
			}
			file, anchor, _ := strings.Cut(address, "#")
			target := name
			if file != "" {
				target = path.Join(path.Dir(name), file)
			}
			if !site.has(target, anchor) {
				broken = append(broken, name+": "+address)
			}
		}
	}
	slices.Sort(broken)
	return broken
}

// has reports whether a file exists and, unless the anchor is empty, has that anchor.
func (f files) has(name, anchor string) bool {
	page, exists := f[name]
	return exists && (anchor == "" || strings.Contains(page, ` id="`+anchor+`"`))
}
