package main

import (
	"fmt"
	"os"
	"path"
	"strings"

	"github.com/yuin/goldmark"
	"github.com/yuin/goldmark/extension"
)

const consoleFolder = root + "/server/console/internal/sections/overview/incidents"

func writeConsolePages() error {
	pages, err := consolePages()
	if err != nil {
		return err
	}
	if err := os.RemoveAll(consoleFolder); err != nil {
		return err
	}
	return pages.write(consoleFolder)
}

func consolePages() (files, error) {
	incidents, err := readFolder(root + "/docs/incidents")
	if err != nil {
		return nil, err
	}
	pages, markdown := files{}, goldmark.New(goldmark.WithExtensions(extension.Table))
	for name, text := range incidents {
		var html strings.Builder
		fmt.Fprintf(&html, "<!-- Code generated from docs/incidents/%s by make generate. DO NOT EDIT. -->\n", name)
		if err := markdown.Convert([]byte(forReaders(text, consoleLink)), &html); err != nil {
			return nil, fmt.Errorf("convert %s: %w", name, err)
		}
		pages[strings.TrimSuffix(name, ".md")+".html"] = html.String()
	}
	return pages, nil
}

// consoleLink leads to another incident. It only names other pages, which the console lacks.
func consoleLink(l link) string {
	if strings.Contains(l.file, "/") {
		return l.text + " (" + path.Join("docs/incidents", l.file) + ")"
	}
	return link{text: l.text, file: "/console/incident?name=" + strings.TrimSuffix(l.file, ".md")}.String()
}
