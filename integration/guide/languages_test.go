package guide

import (
	"slices"
	"strings"
	"testing"
)

// ownTopics are the pages that only one language has. The index lists them after the shared topics.
var ownTopics = map[string][]string{
	"Python":     {"web-service.md"},
	"TypeScript": {"typed-events.md"},
}

// Go's pages are the shared topics. TestTheIndexListsEveryPageOnce makes sure that the index has all pages of a folder.
func TestAllLanguagesHaveTheSameTopics(t *testing.T) {
	t.Parallel()
	shared := topicsOf(t, "Go")
	for language, own := range ownTopics {
		topics := topicsOf(t, language)
		if want := slices.Concat(shared, own); !slices.Equal(topics, want) {
			t.Errorf("%s has the pages %q, want %q", language, topics, want)
			continue
		}
		for _, page := range shared {
			want := strings.TrimSuffix(titleOfTopic(t, "Go", page), "Go") + language
			if got := titleOfTopic(t, language, page); got != want {
				t.Errorf("%s has the title %q, want %q", page, got, want)
			}
		}
	}
}

// topicsOf returns the file names of a language's pages, in the order of the index.
func topicsOf(t *testing.T, language string) []string {
	t.Helper()
	return matches(t, textOf(t, "docs/README.md"), `(?m)^- \[.+\]\(`+strings.ToLower(language)+`/(.+)\)$`)
}

func titleOfTopic(t *testing.T, language, page string) string {
	t.Helper()
	return matches(t, textOf(t, "docs/"+strings.ToLower(language)+"/"+page), `^# (.+)`)[0]
}
