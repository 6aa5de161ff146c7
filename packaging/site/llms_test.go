package main

import (
	"path"
	"regexp"
	"strings"
	"testing"
)

func TestTheSiteHasAnLLMsIndexThatLeadsToEveryPageAsMarkdown(t *testing.T) {
	t.Parallel()
	site := mustRead(t, mustBuildSite(t))
	index := site["llms.txt"]
	if !strings.HasPrefix(index, "# edri\n\n> ") || !strings.Contains(index, "\n## Build: Python\n") {
		t.Errorf("llms.txt lacks its title, summary or sections:\n%s", index)
	}
	listed := map[string]bool{"docs/README.md": true}
	for _, entry := range regexp.MustCompile(`(?m)^- \[.+?\]\((.+?)\): (.*)$`).FindAllStringSubmatch(index, -1) {
		name, title := entry[1], entry[2]
		listed[name] = true
		if title == "" || !strings.Contains(site[name], "# "+title+"\n") {
			t.Errorf("the site has no %s with the title %q", name, title)
		}
	}
	for name := range mustRead(t, root+"/docs") {
		if path.Ext(name) == ".md" && !strings.HasPrefix(name, "adr/") && !listed["docs/"+name] {
			t.Errorf("llms.txt lacks %s", name)
		}
	}
}

// The packages of the SDKs have this folder, without the site around it.
func TestTheMarkdownManualIsCompleteByItself(t *testing.T) {
	t.Parallel()
	out := t.TempDir()
	if err := writeMarkdownManual(out); err != nil {
		t.Fatal(err)
	}
	manual := mustRead(t, out)
	if manual["llms.txt"] == "" || manual["docs/start/new.md"] == "" || manual["CHANGELOG.md"] == "" {
		t.Error("llms.txt or a page is missing")
	}
	for name, page := range manual {
		if path.Ext(name) != ".md" {
			continue
		}
		if hiddenCommand.MatchString(page) {
			t.Errorf("%s has a hidden command", name)
		}
		forReaders(page, func(l link) string {
			if _, exists := manual[path.Join(path.Dir(name), l.file)]; !exists {
				t.Errorf("%s links to %s, which is missing", name, l.file)
			}
			return ""
		})
	}
}
