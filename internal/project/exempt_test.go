package project_test

import (
	"bytes"
	"os"
	"strings"
	"testing"
)

// maxExemptLines bounds the lines of all files that the linters skip. Lower it when they shrink. Never raise it.
const maxExemptLines = 4803

func TestUnlintedFilesDoNotGrow(t *testing.T) {
	t.Parallel()
	list, err := os.ReadFile(".ci/lint/exempt.txt")
	if err != nil {
		t.Fatal(err)
	}
	lines := 0
	for name := range strings.Lines(string(list)) {
		if strings.HasPrefix(name, "#") {
			continue
		}
		source, err := os.ReadFile(strings.TrimSpace(name))
		if err != nil {
			t.Fatal(err)
		}
		lines += bytes.Count(source, []byte("\n"))
	}
	if lines > maxExemptLines {
		t.Errorf("the files of .ci/lint/exempt.txt have %d lines, want at most %d; put new code into new files", lines, maxExemptLines)
	}
}
