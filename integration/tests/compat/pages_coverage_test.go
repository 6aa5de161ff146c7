package compat_test

import (
	"maps"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/integration/guide"
	"github.com/edri-io/edri/integration/harness"
)

var (
	// isGuide matches the pages that make compat must type: the README, the quickstarts and the guides.
	isGuide  = regexp.MustCompile(`^(README\.md|(start|guides|go|python|typescript)/)`)
	nextPage = regexp.MustCompile(`\nNext: \[[^]]+\]\(([^)]+\.md)\)\n$`)
	goBlock  = regexp.MustCompile("(?ms)^```go\n(.*?)^```")
	indent   = regexp.MustCompile(`(?m)^[ \t]+`)
)

// releasedPages returns the text of the release's README and of each page, by its path in docs.
func releasedPages(t *testing.T) map[string]string {
	t.Helper()
	tree := harness.ReleasedTree(t, lastRelease.commit)
	files, err := guide.Pages(filepath.Join(tree, "docs"))
	harness.Must(t, err)
	for i := range files {
		files[i] = strings.TrimPrefix(files[i], tree+"/docs/")
	}
	pages := harness.ReadMatching(t, tree+"/docs", files...)
	maps.Copy(pages, harness.ReadMatching(t, tree, "README.md")) // in place of the list of pages
	return pages
}

// matching returns the pages that a pattern matches, which must be at least one.
func matching(t *testing.T, pages map[string]string, pattern string) (matches []string) {
	t.Helper()
	for page := range pages {
		if ok, _ := path.Match(pattern, page); ok { // a malformed pattern matches nothing
			matches = append(matches, page)
		}
	}
	if len(matches) == 0 {
		t.Errorf("the release has no page %s", pattern)
	}
	return matches
}

// typedPages returns the typist's pages, with those that continue them.
func (ty typist) typedPages(t *testing.T, pages map[string]string) (typed []string) {
	t.Helper()
	for pattern := range strings.FieldsSeq(ty.pages) {
		typed = append(typed, matching(t, pages, pattern)...)
	}
	for i := 0; i < len(typed); i++ {
		if next := nextPage.FindStringSubmatch(pages[typed[i]]); next != nil {
			typed = append(typed, path.Join(path.Dir(typed[i]), next[1]))
		}
	}
	return typed
}

func TestCompatEachPageWithBlocksIsTypedOrHasAReason(t *testing.T) {
	needsCompat(t)
	pages := releasedPages(t)
	covered := map[string]bool{}
	for pattern := range notTyped {
		for _, page := range matching(t, pages, pattern) {
			covered[page] = true
		}
	}
	for _, each := range allTypists() {
		for _, page := range each.typedPages(t, pages) {
			covered[page] = covered[page] || slices.Contains(compatTypists, each) || !isGuide.MatchString(page)
		}
	}
	for page, text := range pages {
		if strings.Contains(text, "\n```") && !covered[page] {
			t.Errorf("nothing types %s, or only make soak types this guide: add it to a typist or to notTyped", page)
		}
	}
}

// A typist saves a whole program from its page. Each other block must be in a file that the stage compiles.
func TestCompatTheGoCodeOfEachGuideIsCompiled(t *testing.T) {
	needsCompat(t)
	var compiled strings.Builder
	for _, text := range harness.ReadMatching(t, newStage(t, nil, "").dir, "client/*.go", "workflows/*.go", "fragments/*.go",
		"examples/bank/*.go", "examples/hello/main.go", "examples/queues/main.go") {
		compiled.WriteString(indent.ReplaceAllString(text, ""))
	}
	for page, text := range releasedPages(t) {
		for _, block := range goBlock.FindAllStringSubmatch(text, -1) {
			code := indent.ReplaceAllString(block[1], "")
			if isGuide.MatchString(page) && !strings.Contains(code, "\npackage main\n") && !strings.Contains(compiled.String(), code) {
				t.Errorf("%s: add this block to testdata/go/fragments:\n%s", page, block[1])
			}
		}
	}
}
