package guide

import (
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

func TestTheIndexListsEveryPageOnce(t *testing.T) {
	t.Parallel()
	pages := readFiles(t, repository, ".md")
	listed := map[string]int{"docs/README.md": 1}
	for _, match := range regexp.MustCompile(`(?m)^- \[.+\]\((.+)\)$`).FindAllStringSubmatch(pages["docs/README.md"], -1) {
		listed[path.Join("docs", match[1])]++
	}
	for name := range pages {
		if isManual(name) && listed[name] != 1 {
			t.Errorf("docs/README.md lists %s %d times, want once", name, listed[name])
		}
	}
}

func isManual(name string) bool {
	return name == changelog || strings.HasPrefix(name, "docs/") && !strings.HasPrefix(name, "docs/adr/")
}

func TestEachPageOnTheWayToADeployedWorkflowLeadsToTheNext(t *testing.T) {
	t.Parallel()
	pages := readFiles(t, repository, ".md")
	for _, language := range []string{"python/quickstart.md", "typescript/quickstart.md", "go/quickstart.md"} {
		before := "README.md"
		for _, name := range []string{"start/install.md", language, "operate/production.md"} {
			link, err := filepath.Rel(path.Dir(before), name)
			if err != nil || !strings.Contains(pages["docs/"+before], "]("+link+")") {
				t.Errorf("%s does not lead to %s", before, name)
			}
			before = name
		}
	}
}

var (
	needsCheckout = regexp.MustCompile(`^go |^make [^-]|\bsdk/|PYTHONPATH`) // make -C is for the reader's own project
	scaffolding   = regexp.MustCompile(`^(until|sleep) |do sleep |--retry-all-errors|test \$[?(]`)
)

func TestReadersNeedNoCheckoutAndSeeNoScaffolding(t *testing.T) {
	t.Parallel()
	for name, text := range readFiles(t, repository, ".md") {
		chapters, err := parse(text)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		for _, chapter := range chapters {
			for _, b := range chapter.Blocks {
				if !isManual(name) || b.Language != "sh" || b.Hidden {
					continue
				}
				for _, line := range b.Lines {
					if needsCheckout.MatchString(line) && path.Dir(name) != "docs/go" {
						t.Errorf("%s:%d: %q needs Go or a checkout", name, b.Line, line)
					}
					if scaffolding.MatchString(line) {
						t.Errorf("%s:%d: only a test needs %q: hide it, as doc.go shows", name, b.Line, line)
					}
				}
			}
		}
	}
}
