package guide

import (
	"regexp"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/release"
)

const changelog = "CHANGELOG.md"

// entryTitle matches the bold sentence on the first line of an entry.
var entryTitle = regexp.MustCompile(`^- (\*\*[^*]+\.\*\*) `)

// Other tests name an entry by its bold sentence.
func TestEachEntryOfTheChangelogBeginsWithAUniqueBoldSentence(t *testing.T) {
	t.Parallel()
	text := textOf(t, changelog)
	for i, line := range strings.Split(text, "\n") {
		if !strings.HasPrefix(line, "- ") {
			continue
		}
		title := entryTitle.FindStringSubmatch(line + " ")
		switch {
		case title == nil:
			t.Errorf("%s:%d: begin the entry with a bold sentence that ends on this line", changelog, i+1)
		case strings.Count(text, title[1]) > 1:
			t.Errorf("%s:%d: another entry also begins with %s", changelog, i+1, title[1])
		}
	}
}

func TestTheChangelogBeginsWithThisVersion(t *testing.T) {
	t.Parallel()
	if got := matches(t, textOf(t, changelog), `(?m)^## (\S+)`)[0]; got != release.Version {
		t.Errorf("the first section of %s is for %s, want %s", changelog, got, release.Version)
	}
}
