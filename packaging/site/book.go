package main

import (
	"embed"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

//go:embed book.toml
var settings string

//go:embed manual.css search.js synonyms.js
var assets embed.FS

// buildSite replaces the folder out.
func buildSite(mdbook, out string) error {
	b := &book{checkout: os.DirFS(root), files: files{}, apiLinks: apiLinks}
	b.addPages()
	if b.err != nil {
		return b.err
	}
	moved, err := readRedirects(movedPages, b.files)
	if err != nil {
		return err
	}
	out, err = filepath.Abs(out)
	if err != nil {
		return err
	}
	work, err := os.MkdirTemp("", "edri-site-*")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	config := files{"book.toml": settings + moved.settings()}
	if err := errors.Join(os.CopyFS(work, assets), config.write(work), b.files.write(filepath.Join(work, "src"))); err != nil {
		return err
	}
	if printed, err := exec.Command(mdbook, "build", "--dest-dir", out, work).CombinedOutput(); err != nil {
		return fmt.Errorf("run %s: %w\n%s", mdbook, err, printed)
	}
	manual, err := markdownManual()
	if err != nil {
		return err
	}
	if err := manual.write(out); err != nil {
		return err
	}
	return checkLinks(out, moved)
}

// checkLinks fails if a link or a redirect of the site in the folder out leads nowhere.
func checkLinks(out string, moved redirects) error {
	site, err := readFolder(out)
	if err != nil {
		return err
	}
	for _, page := range apiLinks {
		site[path.Join("api", page)] = "" // writeAPIReference adds and checks this page
	}
	if broken := append(brokenLinks(site), moved.broken(site)...); len(broken) > 0 {
		return fmt.Errorf("these links lead nowhere:\n%s", strings.Join(broken, "\n"))
	}
	return nil
}

// book gathers the input of mdBook.
type book struct {
	checkout fs.FS
	files    files
	apiLinks map[string]string // nil if the book has no API reference
	err      error             // of all files that could not be read
}

var indexEntry = regexp.MustCompile(`^- \[(.+)\]\((.+)\)$`)

// addPages adds the pages of the index, and the decisions below their own index.
func (b *book) addPages() {
	summary := []string{b.addPage("edri", "README.md"), b.addPage("All pages", "docs/README.md")}
	indent := ""
	for line := range strings.SplitSeq(b.read("docs/README.md"), "\n") {
		switch entry := indexEntry.FindStringSubmatch(line); {
		case strings.HasPrefix(line, "## "):
			summary = append(summary, "", line[1:], "")
			indent = ""
		case strings.HasPrefix(line, "### "):
			summary = append(summary, "- ["+line[4:]+"]()")
			indent = "  "
		case entry != nil:
			summary = append(summary, indent+"- "+b.addPage(entry[1], path.Join("docs", entry[2])))
			if entry[2] == "adr/README.md" {
				summary = append(summary, b.addDecisions(indent+"  ")...)
			}
		}
	}
	b.files["SUMMARY.md"] = strings.Join(summary, "\n") + "\n"
}

// addDecisions adds the pages of docs/adr, and returns their lines of the navigation.
func (b *book) addDecisions(indent string) (lines []string) {
	decisions, _ := fs.Glob(b.checkout, "docs/adr/[0-9]*.md") // the pattern is valid
	for _, name := range decisions {
		lines = append(lines, indent+"- "+b.addPage(titleOf(b.read(name)), name))
	}
	return lines
}

// addPage adds a page with its pictures and the source files that it links to. It returns a link to the page.
func (b *book) addPage(title, name string) string {
	b.files[name] = forReaders(b.read(name), func(l link) string {
		target := path.Join(path.Dir(name), l.file)
		switch info, err := fs.Stat(b.checkout, target); {
		case name == "docs/reference/sdk/api.md" && b.apiLinks[target] != "":
			l.file = pathToRoot(name) + "api/" + b.apiLinks[target]
		case err == nil && info.IsDir():
			return l.text // a site has no lists of files
		case path.Ext(target) == ".md":
		case path.Ext(target) == ".png", path.Ext(target) == ".svg":
			b.files[target] = b.read(target)
		default:
			b.files[target+".txt"] = b.read(target) // which a browser shows, and go test ignores
			l.file += ".txt"
		}
		return l.String()
	})
	return link{text: title, file: name}.String()
}

func (b *book) read(name string) string {
	text, err := fs.ReadFile(b.checkout, name)
	b.err = errors.Join(b.err, err)
	return string(text)
}
