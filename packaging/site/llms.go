package main

import (
	"fmt"
	"os"
	"path"
	"strings"
)

// markdownManual returns the manual for editors and language models: its pages as Markdown, the files that they link
// to, and the index llms.txt.
func markdownManual() (files, error) {
	b := &book{checkout: os.DirFS(root), files: files{}}
	b.addPages()
	delete(b.files, "SUMMARY.md")
	b.files["llms.txt"] = llmsIndex(b.files)
	return b.files, b.err
}

// writeMarkdownManual replaces the folder out.
func writeMarkdownManual(out string) error {
	manual, err := markdownManual()
	if err != nil {
		return err
	}
	if err := os.RemoveAll(out); err != nil {
		return err
	}
	return manual.write(out)
}

// llmsIndex turns the lists of docs/README.md into the format of llmstxt.org. Its summary is the README's first paragraph.
func llmsIndex(manual files) string {
	var index strings.Builder
	_, readme, _ := strings.Cut(manual["README.md"], "\n\n")
	summary, _, _ := strings.Cut(readme, "\n\n")
	fmt.Fprintf(&index, "# edri\n\n> %s\n\n", strings.ReplaceAll(summary, "\n", " "))
	index.WriteString("Begin a program with `edri new`. Packages named edri on PyPI and npm are not from this project.\n")

	var part, section, written string
	for line := range strings.SplitSeq(manual["docs/README.md"], "\n") {
		switch entry := indexEntry.FindStringSubmatch(line); {
		case strings.HasPrefix(line, "## "):
			part = line[3:]
			section = part
		case strings.HasPrefix(line, "### "):
			section = part + ": " + line[4:]
		case entry != nil:
			if section != written {
				fmt.Fprintf(&index, "\n## %s\n\n", section)
				written = section
			}
			name := path.Join("docs", entry[2])
			fmt.Fprintf(&index, "- %s: %s\n", link{text: entry[1], file: name}, titleOf(manual[name]))
		}
	}
	return index.String()
}

// titleOf returns the first heading of a page.
func titleOf(page string) string {
	_, rest, _ := strings.Cut("\n"+page, "\n# ")
	title, _, _ := strings.Cut(rest, "\n")
	return title
}
