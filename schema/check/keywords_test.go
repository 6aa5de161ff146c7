package check

import (
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestTheGuideListsAllKeywords(t *testing.T) {
	t.Parallel()
	guide, err := os.ReadFile("../../docs/reference/schemas.md")
	if err != nil {
		t.Fatal(err)
	}
	_, section, _ := strings.Cut(string(guide), "## Keywords\n")
	section, _, _ = strings.Cut(section, "\n#")
	var listed []string
	for _, row := range regexp.MustCompile(`(?m)^\| (.*) \| (.*) \|$`).FindAllStringSubmatch(section, -1) {
		for _, word := range regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(row[2], -1) {
			listed = append(listed, word[1])
			if strings.HasPrefix(row[1], "notes") && keywords[word[1]].by != byNobody {
				t.Errorf("%s is no note", word[1])
			}
		}
	}
	slices.Sort(listed)
	if want := slices.Sorted(maps.Keys(keywords)); !slices.Equal(listed, want) {
		t.Errorf("the guide lists\n%v, the code has\n%v", listed, want)
	}
}
