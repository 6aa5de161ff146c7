package project_test

import (
	"go/parser"
	"go/token"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/edri-io/edri/internal/base/slow"
)

// goFileName matches a file such as core/apply.go, or a pattern such as router/lead*.go.
var goFileName = regexp.MustCompile(`[\w./*-]*[\w*]\.go\b(?:\.\w+)?`)

// A name starts at the root or at the folder of the file that has it.
func TestFilesThatDocsAndCommentsNameExist(t *testing.T) {
	slow.Test(t)
	t.Parallel()
	count := 0
	err := filepath.WalkDir(".", func(file string, d fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		if d.IsDir() {
			return skipFolder(file, d.Name())
		}
		text, err := prose(file)
		if !strings.Contains(text, ".go") {
			return err // spares the slow search
		}
		for _, name := range goFileName.FindAllString(text, -1) {
			if !isOurs(name) {
				continue
			}
			count++
			if !exists(name) && !exists(filepath.Join(filepath.Dir(file), name)) {
				t.Errorf("%s names %s, which does not exist", file, name)
			}
		}
		return err
	})
	if err != nil || count < 100 {
		t.Fatalf("found %d names of files, error %v", count, err)
	}
}

// prose returns the text of a page or the comments of a Go file, and nothing for other files.
func prose(file string) (string, error) {
	switch filepath.Ext(file) {
	case ".md", ".proto":
		text, err := os.ReadFile(file)
		return string(text), err
	case ".go":
		syntax, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments|parser.SkipObjectResolution)
		if err != nil {
			return "", err
		}
		var text strings.Builder
		for _, comment := range syntax.Comments {
			text.WriteString(comment.Text())
		}
		return text.String(), nil
	}
	return "", nil
}

// readersFiles are the programs that the pages of docs/go tell their reader to save.
var readersFiles = []string{"main.go", "billing/main.go", "tour/main.go"}

// isOurs leaves out the reader's own files, hosts such as pkg.go.dev, and patterns without a
// folder, which stand for files in any package.
func isOurs(name string) bool {
	anywhere := strings.Contains(name, "*") && !strings.Contains(name, "/")
	return !slices.Contains(readersFiles, name) && strings.HasSuffix(name, ".go") && !anywhere
}

func exists(pattern string) bool {
	found, _ := filepath.Glob(pattern) // a malformed pattern names no file
	return len(found) > 0
}
