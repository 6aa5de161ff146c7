package guide

import (
	"fmt"
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/edri-io/edri/internal/base/slow"
)

var repository = os.DirFS("../..")

// readFiles returns the texts of the files with one of the extensions, by path. It skips
// hidden folders, built or installed files, and the data of tests.
func readFiles(t *testing.T, fsys fs.FS, extensions ...string) map[string]string {
	t.Helper()
	texts := map[string]string{}
	err := fs.WalkDir(fsys, ".", func(name string, d fs.DirEntry, err error) error {
		switch {
		case err != nil || name == ".":
		case d.IsDir() && (d.Name()[0] == '.' || slices.Contains([]string{"bin", "node_modules", "testdata"}, d.Name())):
			return fs.SkipDir
		case !d.IsDir() && slices.Contains(extensions, path.Ext(name)):
			var text []byte
			text, err = fs.ReadFile(fsys, name)
			texts[name] = string(text)
		}
		return err
	})
	if err != nil || len(texts) == 0 {
		t.Fatalf("found %d files %q: %v", len(texts), extensions, err)
	}
	return texts
}

var (
	fencedCode   = regexp.MustCompile("(?ms)^```.*?^```")
	inlineCode   = regexp.MustCompile("`[^`]*`")
	relativeLink = regexp.MustCompile(`\]\(([^):\s]+)\)`)
	heading      = regexp.MustCompile(`(?m)^#+ (.*)$`)
	punctuation  = regexp.MustCompile(`[^\pL\pN _-]`)
)

// anchors returns the names that GitHub gives to the headings of a page.
func anchors(page string) map[string]bool {
	names := map[string]bool{}
	for _, match := range heading.FindAllStringSubmatch(fencedCode.ReplaceAllString(page, ""), -1) {
		base := strings.ReplaceAll(punctuation.ReplaceAllString(strings.ToLower(match[1]), ""), " ", "-")
		name := base
		for n := 1; names[name]; n++ {
			name = fmt.Sprint(base, "-", n)
		}
		names[name] = true
	}
	return names
}

func brokenLinks(t *testing.T, fsys fs.FS) (broken []string) {
	t.Helper()
	pages := readFiles(t, fsys, ".md")
	for name, page := range pages {
		prose := inlineCode.ReplaceAllString(fencedCode.ReplaceAllString(page, ""), "")
		for _, match := range relativeLink.FindAllStringSubmatch(prose, -1) {
			file, anchor, _ := strings.Cut(match[1], "#")
			target := name
			if file != "" {
				target = path.Join(path.Dir(name), file)
			}
			if _, err := fs.Stat(fsys, target); err != nil || anchor != "" && !anchors(pages[target])[anchor] {
				broken = append(broken, name+": "+match[1])
			}
		}
	}
	slices.Sort(broken)
	return broken
}

func TestLinksAndAnchorsResolve(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	for _, link := range brokenLinks(t, repository) {
		t.Errorf("%s does not exist", link)
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	t.Parallel()
	got := brokenLinks(t, fstest.MapFS{
		"a.md":      {Data: []byte("# A, `b`\n# A, `b`\n```\n# comment\nf[T](x)\n```\n[1](#a-b) [2](#comment) [3](docs) `f[T](x)`")},
		"docs/b.md": {Data: []byte("[4](../a.md#a-b-1) [`5`](a.md) [6](https://example.org)")},
	})
	if want := []string{"a.md: #comment", "docs/b.md: a.md"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

var decisionNumber = regexp.MustCompile(`(?:ADR |adr/)0*(\d+)`)

func TestCitedDecisionsExistAndAllAreListed(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	texts := readFiles(t, repository, ".md", ".go", ".proto")
	exists := map[string]bool{}
	for name := range texts {
		if match := decisionNumber.FindStringSubmatch(name); match != nil {
			exists[match[1]] = true
			if !strings.Contains(texts["docs/adr/README.md"], path.Base(name)) {
				t.Errorf("docs/adr/README.md does not list %s", name)
			}
		}
	}
	for name, text := range texts {
		for _, match := range decisionNumber.FindAllStringSubmatch(text, -1) {
			if !exists[match[1]] {
				t.Errorf("%s cites %s, which does not exist", name, match[0])
			}
		}
	}
}
