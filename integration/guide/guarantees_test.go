package guide

import (
	"io/fs"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
)

var (
	testName = regexp.MustCompile(`\bTest[A-Z]\w+`)
	soakRule = regexp.MustCompile(`\nsoak(?:-\w+)?:.*(?:\n\t.*)+`)
)

// soakTests returns the names of the tests that the commands of make soak and its parts select.
func soakTests(t *testing.T) (names []string) {
	t.Helper()
	makefile, err := fs.ReadFile(repository, "Makefile")
	rules := soakRule.FindAllString(string(makefile), -1)
	if rules == nil {
		t.Fatalf("found no target soak: %v", err)
	}
	sources := readFiles(t, repository, ".go")
	for command := range strings.Lines(strings.Join(rules, "")) {
		words, selected := strings.Fields(command), regexp.MustCompile("")
		if at := slices.Index(words, "-run"); at >= 0 {
			selected = regexp.MustCompile(strings.Trim(words[at+1], "'"))
		}
		for file, text := range sources {
			dir := path.Dir(file)
			if !slices.Contains(words, "./"+dir) && !slices.Contains(words, "./"+path.Dir(dir)+"/...") {
				continue
			}
			for line := range strings.Lines(text) {
				if strings.HasPrefix(line, "func Test") && selected.MatchString(testName.FindString(line)) {
					names = append(names, testName.FindString(line))
				}
			}
		}
	}
	return names
}

func TestEveryGuaranteeNamesATestOfMakeSoak(t *testing.T) {
	t.Parallel()
	chapters, err := Read("../../docs/start/guarantees.md")
	if err != nil {
		t.Fatal(err)
	}
	promises, err := Find(chapters, "What edri promises")
	if err != nil {
		t.Fatal(err)
	}
	tests := soakTests(t)
	for _, row := range promises.Tables[0].Rows {
		named := testName.FindAllString(row[len(row)-1], -1)
		if len(named) == 0 {
			t.Errorf("%q names no test", row[0])
		}
		for _, name := range named {
			if !slices.Contains(tests, name) {
				t.Errorf("make soak does not run %s", name)
			}
		}
	}
}
