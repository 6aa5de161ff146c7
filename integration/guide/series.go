package guide

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
)

var nextPage = regexp.MustCompile(`\nNext: \[[^]]+\]\(([^)]+\.md)\)\n$`)

// Pages returns the paths of all pages in the folder docs and its subfolders. It leaves out the decisions, which also
// describe what was not built.
func Pages(docs string) (pages []string, err error) {
	err = filepath.WalkDir(docs, func(path string, _ fs.DirEntry, err error) error {
		if filepath.Base(path) == "adr" {
			return fs.SkipDir
		}
		if filepath.Ext(path) == ".md" {
			pages = append(pages, path)
		}
		return err
	})
	if err != nil {
		return nil, fmt.Errorf("list pages: %w", err)
	}
	return pages, nil
}

// Text returns a page together with the pages that continue it. Their titles become headings of the second level.
func Text(page string) ([]byte, error) {
	_, text, err := series(page)
	return text, err
}

// series returns the paths of a page and of the pages that continue it, and their joined text.
func series(page string) (pages []string, all []byte, err error) {
	for !slices.Contains(pages, page) {
		text, err := os.ReadFile(page)
		if err != nil {
			return nil, nil, fmt.Errorf("read guide: %w", err)
		}
		pages = append(pages, page)
		next := nextPage.FindSubmatchIndex(text)
		if next == nil {
			return pages, append(all, text...), nil
		}
		all = slices.Concat(all, text[:next[0]], []byte("\n#"))
		page = filepath.Join(filepath.Dir(page), string(text[next[2]:next[3]]))
	}
	return nil, nil, fmt.Errorf("read guide: the pages that continue %s lead back to it", page)
}
