package main

import (
	"maps"
	"os/exec"
	"path"
	"strings"
	"testing"
)

func TestOldAnchorsLeadToThePageThatHasTheHeading(t *testing.T) {
	t.Parallel()
	got, err := readRedirects("# comment\nold.md#limits c.md\n\nold.md new/a.md\n", files{
		"docs/new/a.md": "# A\n```\n# comment\n```\n## Limits\n\nNext: [B](b.md)\n",
		"docs/new/b.md": "# Use `b` (twice)\n## A\n\nNext: [A](a.md)\n",
	})
	want := redirects{
		"docs/old.html":             "docs/new/a.html",
		"docs/old.html#a":           "docs/new/a.html#a",
		"docs/old.html#use-b-twice": "docs/new/b.html#use-b-twice",
		"docs/old.html#limits":      "docs/c.html",
	}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
	broken := got.broken(files{"docs/new/a.html": `<h1 id="a">`, "docs/new/b.html": `<h1 id="b">`})
	if len(broken) != 2 {
		t.Errorf("got %q, want a missing page and a missing anchor", broken)
	}
}

func TestAnOldPageCanLeadToSeveralGuides(t *testing.T) {
	t.Parallel()
	got, err := readRedirects("old.md new/b.md\nold.md new/a.md\n", files{"docs/new/a.md": "# A\n", "docs/new/b.md": "# B\n## A\n"})
	want := redirects{"docs/old.html": "docs/new/a.html", "docs/old.html#a": "docs/new/a.html#a", "docs/old.html#b": "docs/new/b.html#b"}
	if err != nil || !maps.Equal(got, want) {
		t.Errorf("got %q, %v; want %q", got, err, want)
	}
}

func TestTheSiteKeepsTheAddressesOfReleasedPages(t *testing.T) {
	t.Parallel()
	site := mustRead(t, mustBuildSite(t))
	if want := "../docs/start/install.html#build-from-source"; !strings.Contains(site["docs/install.html"], want) {
		t.Errorf("docs/install.html does not redirect to %s", want)
	}
	for _, release := range []string{"a431d614", "2b6359f3", "20d0eb45"} {
		names, err := exec.CommandContext(t.Context(), "git", "-C", root, "ls-tree", "-r", "--name-only", release, "docs").Output()
		if err != nil {
			t.Skipf("needs git and the commit %s: %v", release, err)
		}
		for name := range strings.FieldsSeq(string(names)) {
			if path.Ext(name) == ".md" && site[htmlAddress(name)] == "" {
				t.Errorf("the site lacks %s of %s: add it to moved.txt", name, release)
			}
		}
	}
}
