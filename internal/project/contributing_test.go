package project_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
)

func TestContributingNamesOnlyWhatExists(t *testing.T) {
	t.Parallel()
	read := func(name string) string {
		text, err := os.ReadFile(name)
		if err != nil {
			t.Fatal(err)
		}
		return string(text)
	}
	inFiles := func(glob, text string) bool {
		files, _ := filepath.Glob(glob) // a bad pattern finds nothing
		return slices.ContainsFunc(files, func(name string) bool { return strings.Contains(read(name), text) })
	}
	sources := goFiles(t)
	hasTest := func(name string) bool {
		return slices.ContainsFunc(sources, func(f goFile) bool { return f.test && strings.Contains(read(f.path), "func "+name+"(") })
	}
	page := read("CONTRIBUTING.md")
	for pattern, exists := range map[string]func(match []string) bool{
		"`([a-z]+/[^` ]*)`": func(m []string) bool {
			_, err := os.Stat(m[1])
			return err == nil
		},
		"`(Test\\w+)`":                 func(m []string) bool { return hasTest(m[1]) },
		`go test (\S+) -run (Test\w+)`: func(m []string) bool { return inFiles(m[1]+"/*_test.go", "func "+m[2]+"(") },
		"`make (\\w+)`":                func(m []string) bool { return inFiles("Makefile", "\n"+m[1]+":") },
		"```go\n(.*)\n```":             func(m []string) bool { return inFiles("server/api/internal/services/*/*.go", m[1]) },
	} {
		matches := regexp.MustCompile(pattern).FindAllStringSubmatch(page, -1)
		if len(matches) == 0 {
			t.Errorf("nothing matches %q", pattern)
		}
		for _, m := range matches {
			if !exists(m) {
				t.Errorf("%s is named, and does not exist", m[0])
			}
		}
	}
}
