package main

import (
	"cmp"
	"maps"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// mustBuildSite returns the folder of a new site.
func mustBuildSite(t *testing.T) string {
	t.Helper()
	mdbook, err := exec.LookPath(cmp.Or(os.Getenv("MDBOOK"), root+"/bin/.mdbook/bin/mdbook"))
	if err != nil {
		t.Skipf("needs make mdbook: %v", err)
	}
	out := t.TempDir()
	if err := buildSite(mdbook, out); err != nil {
		t.Fatal(err)
	}
	return out
}

func TestQuestionsFindTheirPagesWithinThreeHits(t *testing.T) {
	t.Parallel()
	node, err := exec.LookPath("node")
	if err != nil {
		t.Skipf("needs Node.js: %v", err)
	}
	mustRead(t, "testdata") // so that go test does not cache the result over a change there
	search := exec.CommandContext(t.Context(), node, "testdata/search.mjs", mustBuildSite(t), "testdata/questions.txt")
	if printed, err := search.CombinedOutput(); err != nil {
		t.Errorf("%v\n%s", err, printed)
	}
}

func TestTheSiteHasEveryPageAndNoBrokenLink(t *testing.T) {
	t.Parallel()
	site := mustRead(t, mustBuildSite(t))
	for name := range mustRead(t, root+"/docs") {
		page, isPage := strings.CutSuffix(name, ".md")
		html := site["docs/"+page+".html"]
		if isPage && (!strings.Contains(html, "searchindex") || strings.Contains(html, "-- test:")) {
			t.Errorf("%s is missing, has no search, or has a hidden command", name)
		}
	}
	if !strings.Contains(site["CHANGELOG.html"], "searchindex") {
		t.Error("the changelog is missing, or has no search")
	}
}

func TestBrokenLinksAreFound(t *testing.T) {
	t.Parallel()
	got := brokenLinks(files{
		"a.html":   `<h1 id="top"><a href="#top"><a href="d/b.html#top"><a href="https://example.org">`,
		"d/b.html": `<a href="../a.html#top"><a class="x" href="a.html"><script src="https://example.org/s.js">`,
	})
	want := []string{"a.html: d/b.html#top", "d/b.html: a.html", "d/b.html: https://example.org/s.js"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestTheConsoleHasTheCurrentIncidents(t *testing.T) {
	t.Parallel()
	want, err := consolePages()
	if err != nil {
		t.Fatal(err)
	}
	if !maps.Equal(mustRead(t, consoleFolder), want) {
		t.Error("docs/incidents has changed: run make generate, or go run -C packaging/site . -console")
	}
}

func mustRead(t *testing.T, dir string) files {
	t.Helper()
	found, err := readFolder(dir)
	if err != nil {
		t.Fatal(err)
	}
	return found
}
